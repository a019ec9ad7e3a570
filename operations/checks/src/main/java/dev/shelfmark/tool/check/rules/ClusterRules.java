package dev.shelfmark.tool.check.rules;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.audit.status.Problem;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.snapshot.Sources;
import dev.shelfmark.tool.check.snapshot.Topics;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.cluster.MarkerStatus;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Finds what is wrong with a cluster as a whole: its state, its brokers, and the settings of its topics. */
public final class ClusterRules {

    private ClusterRules() {}

    /**
     * Returns the findings for a cluster that has a catalogue.
     *
     * @param notes receives facts that are worth mentioning but are not findings, because they may be intentional
     */
    public static List<Finding> evaluate(Sources sources, ClusterStatus status, Topics topics, Consumer<String> notes) {
        StoreAdministration store = sources.administration();
        List<Problem> problems = new ArrayList<>(status.problems());
        status.record()
                .flatMap(cluster -> MarkerStatus.read(store, sources.listing(), cluster, sources.brokers())
                        .problem())
                .ifPresent(problems::add);
        unlistedQuarantines(status).ifPresent(problems::add);
        Finding.Place place = new Finding.Place(sources.clusterId(), "", "", null);
        List<Finding> findings = new ArrayList<>(ofProblems(sources.clusterId(), problems, notes));
        checkPurging(store, (cause, detail) -> findings.add(Finding.of(cause, place, detail)), notes);
        notePendingUpgrade(store, notes);
        findings.addAll(ofTopicSettings(sources, topics));
        return findings;
    }

    /** Returns the findings among the problems of a whole cluster, and passes the others on as notes. */
    public static List<Finding> ofProblems(String clusterId, List<Problem> problems, Consumer<String> notes) {
        Finding.Place place = new Finding.Place(clusterId, "", "", null);
        List<Finding> findings = new ArrayList<>();
        for (Problem problem : problems) {
            causeOf(problem.kind())
                    .ifPresentOrElse(
                            cause -> findings.add(Finding.of(cause, place, problem.text())
                                    .withSince(problem.since())
                                    .withAdvice(problem.advice())),
                            () -> notes.accept(problem.text()));
        }
        return findings;
    }

    /**
     * Returns the findings for a cluster that runs Kafka's own manager. Its brokers have no heartbeats, journals or
     * refusals, so we report only the topics' settings and any problems with the copy of the metadata topic.
     */
    public static List<Finding> evaluateWithoutCatalogue(Sources sources, Topics topics, TopicCopy copy) {
        Finding.Place place = new Finding.Place(sources.clusterId(), "", "", null);
        List<Finding> findings = new ArrayList<>();
        copy.problems().forEach(problem -> findings.add(Finding.of(FindingCause.NOT_EXAMINED, place, problem)));
        findings.addAll(ofTopicSettings(sources, topics));
        return findings;
    }

    /** Each partition reports its own quarantine. If brokers cannot list them all, the rest were not examined. */
    public static Optional<Problem> unlistedQuarantines(ClusterStatus status) {
        return status.quarantines()
                .unlisted()
                .map(problem -> Problem.of(Problem.Kind.NOT_EXAMINED, problem.text(), problem.next()));
    }

    private static void checkPurging(
            StoreAdministration store, BiConsumer<FindingCause, String> found, Consumer<String> notes) {
        try {
            store.whyNothingIsPurged().ifPresent(why -> found.accept(FindingCause.PURGE_BACKLOG, why));
        } catch (StoreException.AccessDenied | StoreException.SchemaMismatch e) {
            // An access policy that is narrower than ours may not allow this request.
            notes.accept("could not find out whether deleted segments are purged: " + e.getMessage());
        }
    }

    /** This is only a note, because the schema is meant to be upgraded after the brokers, which can take days. */
    private static void notePendingUpgrade(StoreAdministration store, Consumer<String> notes) {
        try {
            List<String> pending = store.pendingUpgrade();
            if (!pending.isEmpty()) {
                notes.accept("'shelfmark upgrade-schema' has pending steps (" + String.join("; ", pending)
                        + "). Run it as the owner once all brokers run this release");
            }
        } catch (StoreException.AccessDenied | StoreException.SchemaMismatch e) {
            notes.accept("could not find out whether the schema is up to date: " + e.getMessage());
        }
    }

    /** Returns the name under which every command reports a problem; empty if it is only a note. */
    public static Optional<FindingType> kindOf(Problem problem) {
        return causeOf(problem.kind()).map(FindingCause::kind);
    }

    /** Returns the cause, and with it the severity, of a problem of the whole cluster; empty if it is only a note. */
    private static Optional<FindingCause> causeOf(Problem.Kind kind) {
        return Optional.ofNullable(
                switch (kind) {
                    case REFUSED, UNREGISTERED, RECOVERING -> FindingCause.CLUSTER_PAUSED;
                    case UNFINISHED_RESTORE -> FindingCause.UNFINISHED_RESTORE;
                    case PREPARING_ROLLBACK -> FindingCause.UNFINISHED_ROLLBACK;
                    case DRAINING, READ_ONLY, PAUSED_BROKER -> FindingCause.PAUSED_BROKER;
                    case SILENT_BROKER -> FindingCause.SILENT_BROKER;
                    case FOREIGN_BROKER -> FindingCause.FOREIGN_BROKER;
                    case UNPROTECTED_BROKER -> FindingCause.UNPROTECTED_BROKER;
                    case DEGRADED_BROKER -> FindingCause.DEGRADED_BROKER;
                    case MISSING_MARKER -> FindingCause.MISSING_CUTOVER_MARKER;
                    case EXPIRING_MARKER -> FindingCause.EXPIRING_CUTOVER_MARKER;
                    case QUARANTINED -> FindingCause.QUARANTINED;
                    case NOT_EXAMINED -> FindingCause.NOT_EXAMINED;
                    case NOTE -> null;
                });
    }

    /** Returns the findings about the settings of the selected topics. */
    public static List<Finding> ofTopicSettings(Sources sources, Topics topics) {
        List<Finding> findings = new ArrayList<>();
        topics.all().forEach((id, known) -> {
            TopicInfo topic = known.info();
            if (topic != null && sources.filter().selects(new PartitionKey(sources.clusterId(), id, 0), topic.name())) {
                ofSettings(sources.clusterId(), id, topic).ifPresent(findings::add);
            }
        });
        return findings;
    }

    /** Returns a finding if a tiered topic combines an empty cleanup policy with a retention limit. */
    private static Optional<Finding> ofSettings(String clusterId, UUID id, TopicInfo topic) {
        boolean hasRetention = topic.retentionMs() >= 0 || topic.retentionBytes() >= 0;
        if (!topic.tiered() || !topic.cleanupPolicy().isEmpty() || !hasRetention) {
            return Optional.empty();
        }
        return Optional.of(Finding.of(
                FindingCause.EMPTY_CLEANUP_POLICY,
                new Finding.Place(clusterId, topic.name(), TextualId.of(id), null),
                "retention.ms is " + topic.retentionMs() + " and retention.bytes is " + topic.retentionBytes()));
    }
}
