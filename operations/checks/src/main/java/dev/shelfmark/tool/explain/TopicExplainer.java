package dev.shelfmark.tool.explain;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.explain.Statement.Situation;
import dev.shelfmark.tool.explain.TopicExplanation.Preview;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Explains a topic, with the rows of one partition in memory at a time. */
final class TopicExplainer {

    private final TopicLookup.Topic topic;
    private final CatalogueStatus catalogue;
    private final @Nullable Brokers brokers;
    private final Instant now;
    private final Duration stalledAfter;

    /** @param brokers null if they are not asked */
    TopicExplainer(
            TopicLookup.Topic topic,
            CatalogueStatus catalogue,
            @Nullable Brokers brokers,
            Instant now,
            Duration stalledAfter) {
        this.topic = topic;
        this.catalogue = catalogue;
        this.brokers = brokers;
        this.now = now;
        this.stalledAfter = stalledAfter;
    }

    /**
     * Checks the topic, and explains what the check has read and found.
     *
     * @param doubtAboutBucket says why missing objects may be a false alarm; only asked if objects are missing
     */
    TopicExplanation explain(
            ConsistencyChecker checker,
            RetentionForecast.Overrides overrides,
            Supplier<Optional<String>> doubtAboutBucket) {
        TopicSizes sizes = new TopicSizes(now);
        FindingExplainer explainer = new FindingExplainer(checker.advice());
        List<PartitionNote> notes = new ArrayList<>();
        List<RetentionForecast> cycles = new ArrayList<>();
        List<Finding> later = new ArrayList<>();
        Map<TopicPartition, Map<Integer, Long>> replicaSizes =
                brokers == null ? Map.of() : brokers.replicaSizes(topic.name());
        Set<PartitionKey> stoppedLeaders = topic.keys().stream()
                .filter(key -> catalogue.blocksUploads(topic.log(key)))
                .collect(Collectors.toSet());
        boolean isProtected = checker.protectsRetention();
        CheckSummary summary = checker.checkTopic(
                Set.copyOf(topic.keys()),
                stoppedLeaders,
                (checked, snapshot) -> {
                    PartitionKey key = checked.place().key();
                    PartitionFacts partition =
                            PartitionFacts.of(snapshot, topic.logs().get(key), checked.findings(), isProtected);
                    sizes.add(partition);
                    notes.addAll(explainer.notes(worthStating(checked.findings())));
                    notes.addAll(explainPartition(partition));
                    notes.addAll(explainDisks(partition, replicaSizes));
                    cycles.add(RetentionForecast.of(partition, overrides, now));
                },
                later::addAll);
        notes.removeIf(note -> isRepeatedBy(note, later));
        notes.addAll(explainer.notes(worthStating(later)));
        List<Statement> statements = new ArrayList<>(explainTopic(sizes, settings(checker)));
        statements.addAll(explainer.ofTopic(later));
        statements.addAll(PartitionNote.merge(notes));
        List<String> omissions =
                new ArrayList<>(summary.isComplete() || !catalogue.isSourceOfTruth() ? List.of() : summary.warnings());
        if (notes.stream().anyMatch(note -> note.statement().kind() == FindingType.MISSING_OBJECT)) {
            doubtAboutBucket.get().ifPresent(omissions::add);
        }
        return new TopicExplanation(
                        statements,
                        cycles.stream().map(cycle -> preview(cycle, statements)).toList())
                .withOmissions(omissions);
    }

    /** Whether a note names a cause that a finding names too, together with its outcome. */
    private static boolean isRepeatedBy(PartitionNote note, List<Finding> findings) {
        return note.statement().situation() == Situation.REMOTE_FUTURE_TIMESTAMP
                && findings.stream()
                        .anyMatch(finding -> finding.kind() == FindingType.OVERDUE_RETENTION
                                && finding.place().key().partition() == note.partition());
    }

    private List<Finding> worthStating(List<Finding> findings) {
        return findings.stream()
                .filter(finding -> finding.place().partition() != null)
                .filter(this::isWorthStating)
                .toList();
    }

    /** Whether a finding adds something to what the catalogue's status and the notes about uploads already say. */
    private boolean isWorthStating(Finding finding) {
        PartitionKey key = finding.place().key();
        return catalogue.isSourceOfTruth()
                && switch (finding.kind()) {
                    case STALLED_UPLOAD, QUARANTINED -> false;
                    case GAP, ONLY_LOCAL -> !topic.logs().containsKey(key) || !catalogue.mayLackRows(key.partition());
                    default -> true;
                };
    }

    private List<PartitionNote> explainPartition(PartitionFacts partition) {
        if (!catalogue.isSourceOfTruth()) {
            return List.of();
        }
        PartitionExplainer explainer = new PartitionExplainer(partition, now, stalledAfter);
        List<PartitionNote> notes = new ArrayList<>();
        explainer.retention().ifPresent(notes::add);
        if (!isDeleted() && !catalogue.blocksUploads(partition.log())) {
            explainer.uploads(brokers).ifPresent(notes::add);
        }
        return notes;
    }

    private List<PartitionNote> explainDisks(
            PartitionFacts partition, Map<TopicPartition, Map<Integer, Long>> replicaSizes) {
        PartitionLog log = partition.log();
        if (log == null || !log.topic().uploadsEnabled() || partition.damaged() || !catalogue.isSourceOfTruth()) {
            return List.of();
        }
        DiskExplainer disks = new DiskExplainer(partition, log, now);
        return Stream.concat(
                        disks.tieredCopies().stream(),
                        disks.largerReplica(replicaSizes.getOrDefault(log.partition(), Map.of())).stream())
                .toList();
    }

    private List<Statement> explainTopic(TopicSizes sizes, Optional<TopicInfo> settings) {
        List<Statement> statements = new ArrayList<>(catalogue.statements());
        String id = TextualId.of(topic.keys().get(0).topicId());
        statements.add(Statement.of(
                Situation.IDENTITY,
                topic.name() + ", id " + id + ", cluster " + topic.clusterId() + ", partitions: "
                        + topic.keys().size()));
        statements.add(sizes.remote());
        if (brokers == null) {
            statements.add(Statement.of(
                    Situation.BROKERS_NOT_ASKED,
                    "Without the brokers, the command cannot show whether the topic exists and is tiered,"
                            + " what its retention is, or what is on disk.",
                    "Add --bootstrap-server HOST:PORT, or set kafka.bootstrap.servers in the configuration file."));
        } else if (isDeleted()) {
            statements.add(Statement.of(
                    Situation.DELETED,
                    "DELETED: the topic no longer exists on the brokers, so they will not delete any more"
                            + " of its segments.",
                    "If segments remain, 'shelfmark check' reports them as LEFTOVER_SEGMENT, and says what to do."));
        } else {
            settings.map(TopicSettings::explain).ifPresent(statements::addAll);
            statements.add(sizes.local(catalogue));
        }
        return statements;
    }

    /** The checker knows the settings even if no leader answers, but not those of Kafka's internal topics. */
    private Optional<TopicInfo> settings(ConsistencyChecker checker) {
        return Answer.onlyKnown(topic.logs()).values().stream()
                .map(PartitionLog::topic)
                .findAny()
                .or(() -> Optional.ofNullable(checker.topics()
                        .topic(topic.keys().get(0).topicId(), Optional::empty)
                        .info()));
    }

    private Preview preview(RetentionForecast cycle, List<Statement> statements) {
        List<String> warnings = statements.stream()
                .filter(statement -> statement.warnsAbout(cycle.partition()))
                .map(Statement::text)
                .toList();
        return new Preview(cycle, cycle.exact() && catalogue.isSourceOfTruth(), warnings);
    }

    private boolean isDeleted() {
        return brokers != null && topic.logs().isEmpty();
    }
}
