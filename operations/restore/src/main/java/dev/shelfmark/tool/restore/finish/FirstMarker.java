package dev.shelfmark.tool.restore.finish;

import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.support.cli.StoreHandle;
import dev.shelfmark.tool.support.cluster.CutoverMarker;
import dev.shelfmark.tool.support.cluster.ExpectedPartitions;
import dev.shelfmark.tool.support.cluster.MarkerStatus;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;

/** Gives the new cluster the cutover marker that {@code init} would write. */
final class FirstMarker {

    private final NewCluster cluster;
    private final Plan plan;
    private final Brokers kafka;
    private final StoreHandle target;
    private final Consumer<String> report;

    /** @param report receives the lines for the standard output */
    FirstMarker(NewCluster cluster, Plan plan, Brokers kafka, StoreHandle target, Consumer<String> report) {
        this.cluster = cluster;
        this.plan = plan;
        this.kafka = kafka;
        this.target = target;
        this.report = report;
    }

    /** Returns whether the cluster has its marker. If not, the reason has been printed. */
    boolean write() {
        try {
            return writeUnlessPresent(target.clusters().get(plan.clusterId()));
        } catch (CommandException e) {
            throw CommandException.as(
                    e,
                    "cluster " + plan.clusterId() + " is ready, but has no cutover marker yet: " + e.getMessage()
                            + ". Run this command again");
        }
    }

    private boolean writeUnlessPresent(ClusterRecord record) {
        MarkerStatus status = MarkerStatus.read(target.administration(), target.listing(), record, kafka);
        boolean isMissing = status.kind() == MarkerStatus.Kind.MISSING;
        if (status.kind() == MarkerStatus.Kind.NEVER_WRITTEN
                || (isMissing && !kafka.metadataTopic().exists())) {
            return createMarkedTopic(record);
        }
        if (isMissing && !CutoverMarker.topicHasHistory(kafka)) {
            // An earlier run was interrupted after it had created the topic, or the brokers have auto-created it with
            // their default retention, which would delete the marker.
            cluster.configure(
                    "lift the retention of " + MetadataTopic.NAME,
                    new ConfigResource(ConfigResource.Type.TOPIC, MetadataTopic.NAME),
                    Map.of(TopicConfig.RETENTION_MS_CONFIG, "-1", TopicConfig.RETENTION_BYTES_CONFIG, "-1"));
            put(Optional.empty(), record);
        } else if (status.kind() != MarkerStatus.Kind.FINE) {
            cluster.progress().warning(status.text() + ". Run 'shelfmark repair' to see the next step");
            return false;
        }
        return true;
    }

    private boolean createMarkedTopic(ClusterRecord record) {
        Optional<Integer> partitions = Optional.of(plan.metadataTopicPartitions())
                .filter(count -> count != Plan.UNKNOWN_PARTITIONS)
                .or(() -> ExpectedPartitions.of(kafka));
        if (partitions.isPresent()) {
            put(partitions, record);
        } else {
            cluster.progress()
                    .next(
                            "the cutover marker was not written, because neither the plan nor the brokers show the value of "
                                    + MetadataTopic.PARTITIONS_SETTING
                                    + ". Run 'shelfmark init --metadata-topic-partitions N' with that value");
        }
        return partitions.isPresent();
    }

    private void put(Optional<Integer> newTopic, ClusterRecord record) {
        CutoverMarker.putFirst(kafka, newTopic, target.clusters(), record);
        report.accept(CutoverMarker.WRITTEN);
    }
}
