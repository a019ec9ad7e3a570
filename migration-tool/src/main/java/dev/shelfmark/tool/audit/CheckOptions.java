package dev.shelfmark.tool.audit;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Found;
import dev.shelfmark.store.admin.CatalogueListing.Listed;
import dev.shelfmark.store.admin.CatalogueListing.Page;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.tool.audit.check.CheckSettings;
import dev.shelfmark.tool.audit.check.ClusterTopics;
import dev.shelfmark.tool.cli.BrokerOptions;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.TopicInfo;
import dev.shelfmark.tool.kafka.TopicStatus.Presence;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that say from which age or size something is an anomaly. */
public final class CheckOptions {

    private static final int SOME_NAMES = 5;

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Option(
            names = "--age",
            paramLabel = "AGE",
            defaultValue = "6h",
            description = "Changes within AGE count as in progress, not as anomalies. Choose more than the longest "
                    + "upload or deletion takes, and more than the brokers' clocks differ. The default is "
                    + "${DEFAULT-VALUE}.")
    private Duration age = Duration.ofHours(6);

    @Option(
            names = "--retention",
            paramLabel = "AGE",
            defaultValue = "7d",
            description =
                    "How long topics keep their records, without --bootstrap-server. The default is ${DEFAULT-VALUE}.")
    private Duration retention = Duration.ofDays(7);

    @Option(
            names = "--purge-after",
            paramLabel = "AGE",
            defaultValue = "10d",
            description = "When the record of a deleted segment must be gone: the brokers' "
                    + "deleted.segments.retention.ms plus some days, because DynamoDB removes expired "
                    + "items late. The default is ${DEFAULT-VALUE}.")
    private Duration purgeAfter = Duration.ofDays(10);

    @Option(
            names = "--small-segments",
            paramLabel = "N",
            defaultValue = "1000",
            description =
                    "Report partitions with at least N segments that are small on average. The default is ${DEFAULT-VALUE}.")
    private long smallSegments = 1_000;

    @Option(
            names = "--small-bytes",
            paramLabel = "BYTES",
            defaultValue = "1048576",
            description = "What counts as small: fewer than BYTES on average. The default is ${DEFAULT-VALUE}.")
    private long smallBytes = 1024 * 1024;

    public CheckSettings settings(ToolContext context) {
        if (smallSegments < 1) {
            throw ToolFailure.usage("--small-segments must be 1 or more");
        }
        if (smallBytes < 0) {
            throw ToolFailure.usage("--small-bytes must be 0 or more");
        }
        return new CheckSettings(context.clock().instant(), age, retention, purgeAfter, smallSegments, smallBytes);
    }

    /**
     * The topics that the brokers have; null if no brokers are named.
     *
     * @param warnings receives which topics of the catalogue the login may not describe
     */
    public @Nullable ClusterTopics topics(ToolContext context, CatalogueListing listing, Consumer<String> warnings) {
        return brokers.connection()
                .map(connection -> topics(context.brokers().connect(connection), listing, warnings))
                .orElse(null);
    }

    private static ClusterTopics topics(Brokers cluster, CatalogueListing listing, Consumer<String> warnings) {
        try {
            Map<UUID, TopicInfo> topics = new HashMap<>();
            cluster.topics().forEach((id, topic) -> topics.put(KafkaMapping.uuid(id), topic));
            if (topics.isEmpty()) {
                throw ToolFailure.kafka(
                        "the brokers show this login no topic: it needs the right to describe every topic,"
                                + " or leave out --bootstrap-server",
                        null);
            }
            String clusterId = cluster.clusterId();
            Set<UUID> hidden = hidden(cluster, unlisted(listing, clusterId, topics.keySet()), warnings);
            return new ClusterTopics(clusterId, topics, hidden, cluster);
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    /** The catalogue's topics that the brokers do not list: they are deleted, or hidden from the login. */
    private static Map<Uuid, String> unlisted(CatalogueListing listing, String clusterId, Set<UUID> listed) {
        Map<Uuid, String> unlisted = new HashMap<>();
        String after = null;
        do {
            Page<PartitionSummary> page = listing.partitions(clusterId, after, CatalogueListing.MAX_PAGE);
            for (Listed<PartitionSummary> item : page.items()) {
                if (item instanceof Found<PartitionSummary> found
                        && !listed.contains(found.value().key().topicId())) {
                    unlisted.put(
                            KafkaMapping.uuid(found.value().key().topicId()),
                            found.value().topicName());
                }
            }
            after = page.next();
        } while (after != null);
        return unlisted;
    }

    private static Set<UUID> hidden(Brokers cluster, Map<Uuid, String> unlisted, Consumer<String> warnings) {
        Set<UUID> hidden = new HashSet<>();
        Set<String> names = new TreeSet<>();
        cluster.topicStatuses(unlisted).forEach((id, status) -> {
            if (status.presence() == Presence.HIDDEN) {
                hidden.add(KafkaMapping.uuid(id));
                names.add(unlisted.get(id));
            }
        });
        if (!hidden.isEmpty()) {
            warnings.accept(
                    "warning: the brokers hide topics of the catalogue from this login ("
                            + names.stream().limit(SOME_NAMES).collect(Collectors.joining(", "))
                            + (names.size() > SOME_NAMES ? " and " + (names.size() - SOME_NAMES) + " more" : "")
                            + "), so it is not known whether they still exist. Grant it Describe and DescribeConfigs on every topic");
        }
        return hidden;
    }
}
