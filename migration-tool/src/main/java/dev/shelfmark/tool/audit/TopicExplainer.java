package dev.shelfmark.tool.audit;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.tool.audit.Statement.Situation;
import dev.shelfmark.tool.audit.TopicExplanation.Preview;
import dev.shelfmark.tool.check.Advice;
import dev.shelfmark.tool.check.BucketFindings;
import dev.shelfmark.tool.check.CheckOptions;
import dev.shelfmark.tool.check.Finding;
import dev.shelfmark.tool.check.TopicCheck;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.jspecify.annotations.Nullable;

/**
 * Explains a topic, with the rows of one partition in memory at a time.
 *
 * @param brokers null if they are not asked
 */
record TopicExplainer(
        TopicLookup.Topic topic,
        CatalogueStatus catalogue,
        @Nullable Brokers brokers,
        Instant now,
        Duration stalledAfter) {

    TopicExplanation explain(
            CatalogueListing listing,
            BucketFindings withBucket,
            CheckOptions options,
            RetentionCycle.Overrides overrides,
            Consumer<PartitionKey> beforeEachPartition) {
        TopicSizes sizes = new TopicSizes(now);
        List<PartitionNote> notes = new ArrayList<>();
        List<RetentionCycle> passes = new ArrayList<>();
        List<Statement> statements = new ArrayList<>();
        Map<TopicPartition, Long> latestTiered = readLatestTieredOffsets(statements::add);
        Map<TopicPartition, Map<Integer, Long>> replicaSizes =
                brokers == null ? Map.of() : brokers.replicaSizes(topic.name());

        TopicCheck check = new TopicCheck(listing, brokers, topic.name(), topic.logs(), withBucket, options, now);
        FindingExplainer findings = new FindingExplainer(Advice.of(listing));
        for (PartitionKey key : topic.keys()) {
            beforeEachPartition.accept(key);
            PartitionLog log = topic.logs().get(key);
            TopicCheck.Checked checked =
                    check.check(key, tieredOffsets(log, latestTiered), !catalogue.blocksUploads(log));
            PartitionFacts partition = PartitionFacts.of(key.partition(), log, checked);
            sizes.add(partition);
            notes.addAll(findings.notes(checked.findings().stream()
                    .filter(finding -> isWorthStating(finding, log))
                    .toList()));
            notes.addAll(explainPartition(partition));
            notes.addAll(explainDisks(partition, replicaSizes));
            passes.add(RetentionCycle.of(partition, overrides, now));
        }
        statements.addAll(explainTopic(sizes));
        Set<Integer> queued = check.queuedPartitions();
        notes.replaceAll(note -> note.situation() == Situation.STALLED && queued.contains(note.partition())
                ? new PartitionNote(
                        note.partition(),
                        Situation.BACKLOG,
                        0,
                        "its first upload is waiting while the leader uploads the backlog of other partitions.",
                        "",
                        "queued")
                : note);
        List<Finding> last = check.finish();
        statements.addAll(findings.ofTopic(last));
        notes.addAll(findings.notes(last));
        statements.addAll(PartitionNote.merge(notes));
        return new TopicExplanation(
                statements,
                passes.stream().map(cycle -> preview(cycle, statements)).toList());
    }

    /** Asks the leaders that have answered before, if the catalogue's rows can be compared with their answers. */
    private Map<TopicPartition, Long> readLatestTieredOffsets(Consumer<Statement> unknown) {
        if (brokers == null || !catalogue.isSourceOfTruth()) {
            return Map.of();
        }
        try {
            return brokers.latestTieredOffsets(topic.logs().values().stream()
                    .filter(log -> log.topic().tiered() && log.start() >= 0 && log.localStart() >= 0)
                    .map(PartitionLog::partition)
                    .collect(Collectors.toSet()));
        } catch (CommandException e) {
            if (!(e.getCause() instanceof UnsupportedVersionException)) {
                throw e;
            }
            unknown.accept(Statement.of(
                    Situation.OLD_KAFKA, "Could not check for missing segments, because " + e.getMessage() + "."));
            return Map.of();
        }
    }

    /** Returns null if the leader has not answered, or if the partition's rows cannot be compared with its answer. */
    private @Nullable TieredOffsets tieredOffsets(@Nullable PartitionLog log, Map<TopicPartition, Long> latestTiered) {
        if (log == null || catalogue.mayLackRows(log) || !latestTiered.containsKey(log.partition())) {
            return null;
        }
        return new TieredOffsets(log.localStart(), latestTiered.get(log.partition()));
    }

    /** Whether a finding adds something to what the catalogue's status and the notes about uploads already say. */
    private boolean isWorthStating(Finding finding, @Nullable PartitionLog log) {
        return catalogue.isSourceOfTruth()
                && switch (finding.kind()) {
                    case STALLED_UPLOAD, QUARANTINED -> false;
                    case GAP -> log == null || !catalogue.mayLackRows(log);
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

    private List<Statement> explainTopic(TopicSizes sizes) {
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
            statements.addAll(TopicSettings.explain(topic.settings().orElseThrow()));
            statements.add(sizes.local(catalogue));
        }
        return statements;
    }

    private Preview preview(RetentionCycle cycle, List<Statement> statements) {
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
