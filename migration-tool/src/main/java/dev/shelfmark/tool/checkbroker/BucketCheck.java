package dev.shelfmark.tool.checkbroker;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.migrate.brokerfile.BrokerFile;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.storage.reader.RemoteStorage;
import dev.shelfmark.tool.storage.reader.SegmentFault;
import dev.shelfmark.tool.storage.reader.SegmentIndexes;
import dev.shelfmark.tool.storage.reader.StoragePlugin;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/**
 * Reads one index of a tiered segment through the broker's storage plugin, as a replica does when it joins. A broker that
 * cannot do this gets late replicas.
 */
final class BucketCheck {

    /** We try several topics, because one that was deleted or has lost a segment says nothing about the broker. */
    private static final int MOST_TOPICS = 10;

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

    private final BrokerFile file;
    private final CatalogueListing catalogue;
    private final ClusterRecord cluster;
    private final Messages messages;

    BucketCheck(BrokerFile file, CatalogueListing catalogue, ClusterRecord cluster, Messages messages) {
        this.file = file;
        this.catalogue = catalogue;
        this.cluster = cluster;
        this.messages = messages;
    }

    Optional<Obstacle> check() {
        try (RemoteStorage storage = new RemoteStorage(
                StoragePlugin.start(file.toString(), file.settings()), READ_TIMEOUT, Double.POSITIVE_INFINITY)) {
            return readAny(storage, samples());
        } catch (CommandException e) {
            return Optional.of(
                    Obstacle.error(
                            Obstacle.Kind.BROKER_BUCKET,
                            String.valueOf(e.getMessage()),
                            "If the storage plugin is on the broker's own class path, name its jars in the variable CLASSPATH"));
        }
    }

    private Optional<Obstacle> readAny(RemoteStorage storage, List<RemoteLogSegmentMetadata> samples) {
        // Having no sample is only a warning, because a new cluster has to start before it can tier a segment.
        Obstacle failure = file.notTried(
                "the storage plugin starts, but the bucket was not tested, because the catalogue has no segment yet",
                "Run this command again once a segment is tiered");
        for (RemoteLogSegmentMetadata segment : samples) {
            try {
                new SegmentIndexes(storage, segment).offsets();
                messages.line("checked: the storage plugin can read a segment of "
                        + segment.topicIdPartition().topicPartition());
                return Optional.empty();
            } catch (SegmentFault fault) {
                failure = Obstacle.error(
                        Obstacle.Kind.BROKER_BUCKET,
                        file + ": " + fault.toFailure(segment).getMessage(),
                        cure(fault));
                if (fault.kind() == SegmentFault.Kind.NOT_READ) {
                    // This is not about one segment, and each further attempt could take minutes.
                    break;
                }
            }
        }
        return Optional.of(failure);
    }

    private String cure(SegmentFault fault) {
        boolean mayBeOutdated = cluster.state().sourceOfTruth() == ClusterState.SourceOfTruth.TOPIC;
        return (fault.kind() == SegmentFault.Kind.NOT_READ
                        ? "If the broker's service has credentials in variables, give them to this command too"
                        : "No segment that was tried could be read")
                + (mayBeOutdated
                        ? ". If the segments have expired since the import, repeat 'shelfmark migrate --import-only'"
                        : "");
    }

    /** Returns the newest segment of one partition for each of the first topics, because it is the last to expire. */
    private List<RemoteLogSegmentMetadata> samples() {
        List<RemoteLogSegmentMetadata> samples = new ArrayList<>();
        Set<UUID> topics = new HashSet<>();
        for (ListedPartition partition : catalogue.partitions(cluster.clusterId())) {
            if (partition.liveSegments() > 0 && !topics.contains(partition.key().topicId())) {
                newest(partition).ifPresent(segment -> {
                    topics.add(partition.key().topicId());
                    samples.add(RemoteStorage.metadata(partition, segment));
                });
            }
            if (samples.size() == MOST_TOPICS) {
                break;
            }
        }
        return samples;
    }

    private Optional<SegmentRecord> newest(ListedPartition partition) {
        List<SegmentRecord> found = new ArrayList<>();
        Optional.ofNullable(catalogue.summary(partition.key()).highestOffsets().lastEntry())
                .ifPresent(highest ->
                        catalogue.read(partition.key(), new Selection.Holding(highest.getValue(), true), found::add));
        return found.stream().findFirst();
    }
}
