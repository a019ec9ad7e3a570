package dev.shelfmark.tool.check;

import com.google.common.collect.Maps;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.cluster.BrokerProblems;
import dev.shelfmark.tool.support.cluster.BrokerSafeguards;
import dev.shelfmark.tool.support.cluster.Heartbeats;
import dev.shelfmark.tool.support.cluster.MarkerStatus;
import dev.shelfmark.tool.support.cluster.QuarantineStatus;
import dev.shelfmark.tool.support.cluster.Refusals;
import dev.shelfmark.tool.support.cluster.StateMeaning;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Finds what is wrong with a cluster as a whole: its state, its brokers, and the settings of its topics. */
final class ClusterRules {

    private ClusterRules() {}

    /**
     * Returns the findings for a cluster that has a catalogue.
     *
     * @param notes receives facts that are worth mentioning but are not findings, because they may be intentional
     */
    static List<Finding> evaluate(Sources sources, Topics topics, Instant now, Consumer<String> notes) {
        StoreAdministration store = sources.administration();
        String id = sources.clusterId();
        Finding.Place place = new Finding.Place(id, "", "", null);
        List<Finding> findings = new ArrayList<>();
        BiConsumer<FindingCause, String> found = (cause, detail) -> findings.add(Finding.of(cause, place, detail));

        Brokers brokers = sources.brokers();
        ClusterRecord cluster = store.cluster(id).orElse(null);
        if (cluster == null) {
            found.accept(FindingCause.CLOSED, "the cluster is not registered");
        } else {
            Refusals refusals = Refusals.read(store, id, now, brokers);
            refusals.ofCatalogue().forEach(why -> found.accept(FindingCause.REFUSED_BY_BROKER, why));

            if (cluster.state() == ClusterState.RESTORING) {
                String detail = "set to restoring by " + cluster.changedBy() + ": " + cluster.note();
                findings.add(Finding.of(FindingCause.CLOSED, place, detail).withSince(cluster.changedAt()));
            }
            if (cluster.preparingRollback()) {
                findings.add(Finding.of(
                                FindingCause.UNFINISHED_ROLLBACK,
                                place,
                                "the rollback was started by " + cluster.changedBy())
                        .withSince(cluster.changedAt()));
            }
            StateMeaning.pause(cluster.state())
                    .ifPresent(why -> findings.add(
                            Finding.of(FindingCause.CLOSED_BROKER, place, why).withSince(cluster.changedAt())));
            BrokerProblems.read(store, cluster, refusals, running(brokers), now)
                    .forEach(problem -> found.accept(findingOf(problem), problem.text()));
            BrokerSafeguards.read(store, id, now).forEach(notice -> judge(notice, found, notes));
            judge(MarkerStatus.read(store, cluster, brokers), found, notes);
        }
        checkPurging(store, found, notes);
        topics.quarantineStatus()
                .describeUnlisted()
                .ifPresent(why -> found.accept(
                        FindingCause.NOT_EXAMINED,
                        why + "; run '" + QuarantineStatus.REPAIR_COMMAND + "' for all topics"));
        if (brokers != null) {
            for (int broker : Heartbeats.foreignBrokers(store, brokers, now)) {
                found.accept(
                        FindingCause.FOREIGN_BROKER,
                        "broker " + broker + " is not registered with this Kafka cluster, and has no replica in it");
            }
        }
        topics.all().forEach((topicId, topic) -> checkCleanupPolicy(sources, topicId, topic.info(), findings));
        return findings;
    }

    /**
     * Returns the findings for a cluster that runs Kafka's own manager. Its brokers have no heartbeats, journals or
     * refusals, so we report only the topics' settings and any problems with the copy of the metadata topic.
     */
    static List<Finding> evaluateWithoutCatalogue(Sources sources, Topics topics, TopicCopy copy) {
        Finding.Place place = new Finding.Place(sources.clusterId(), "", "", null);
        List<Finding> findings = new ArrayList<>();
        copy.problems().forEach(problem -> findings.add(Finding.of(FindingCause.NOT_EXAMINED, place, problem)));
        topics.all().forEach((topicId, topic) -> checkCleanupPolicy(sources, topicId, topic.info(), findings));
        return findings;
    }

    private static void checkPurging(
            StoreAdministration store, BiConsumer<FindingCause, String> found, Consumer<String> notes) {
        try {
            store.whyNothingIsPurged().ifPresent(why -> found.accept(FindingCause.PURGE_BACKLOG, why));
        } catch (StoreException.AccessDenied | StoreException.SchemaMismatch e) {
            // An auditor's access policy that was written for an earlier release does not allow this request.
            notes.accept("could not find out whether deleted segments are purged: " + e.getMessage());
        }
    }

    private static @Nullable Set<Integer> running(@Nullable Brokers brokers) {
        return brokers == null
                ? null
                : Maps.filterValues(brokers.registeredBrokers(), Boolean.TRUE::equals)
                        .keySet();
    }

    private static FindingCause findingOf(BrokerProblems.Problem problem) {
        return switch (problem.kind()) {
            case PAUSED -> FindingCause.CLOSED_BROKER;
            case SILENT -> FindingCause.SILENT_BROKER;
        };
    }

    private static void judge(
            BrokerSafeguards.Notice notice, BiConsumer<FindingCause, String> found, Consumer<String> notes) {
        switch (notice.level()) {
            case ERROR -> found.accept(FindingCause.UNPROTECTED_BROKER, notice.text());
            case WARNING -> found.accept(FindingCause.DEGRADED_BROKER, notice.text());
            case NOTE -> notes.accept(notice.text());
        }
    }

    private static void judge(MarkerStatus marker, BiConsumer<FindingCause, String> found, Consumer<String> notes) {
        switch (marker.kind()) {
            case MISSING -> found.accept(FindingCause.MISSING_CUTOVER_MARKER, marker.text());
            case UNREADABLE -> found.accept(FindingCause.NOT_EXAMINED, marker.text());
            case NEVER_WRITTEN, NOT_CONFIGURED -> notes.accept(marker.text());
            case FINE -> {}
        }
    }

    private static void checkCleanupPolicy(Sources sources, UUID id, @Nullable TopicInfo topic, List<Finding> into) {
        if (topic != null && sources.filter().selects(new PartitionKey(sources.clusterId(), id, 0), topic.name())) {
            ofSettings(sources.clusterId(), id, topic).ifPresent(into::add);
        }
    }

    /** Returns a finding if a tiered topic combines an empty cleanup policy with a retention limit. */
    static Optional<Finding> ofSettings(String clusterId, UUID id, TopicInfo topic) {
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
