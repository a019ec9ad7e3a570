package dev.shelfmark.tool.inspect;

import com.google.common.collect.Maps;
import dev.shelfmark.audit.Lookup;
import dev.shelfmark.audit.Partition;
import dev.shelfmark.audit.internal.CurrentLog;
import dev.shelfmark.audit.internal.OffsetLookup;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.tool.storage.reader.LeadersLog;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** Looks up an offset or a time for {@code shelfmark segments}. If there are brokers, each partition's leader decides. */
final class SegmentLookup {

    /**
     * What is looked up.
     *
     * @param offset the offset, or the one at which the search for the timestamp begins
     */
    record Question(
            long offset, @Nullable Integer epoch, @Nullable Instant timestamp) {}

    private static final int NAMED_PARTITIONS = 5;

    private final Question question;
    private final @Nullable Brokers brokers;
    private final @Nullable String clusterOfBrokers;
    private final Map<TopicIdPartition, PartitionLog> logs;

    /** Asks the brokers for the logs of the selected partitions, including those that have not uploaded anything yet. */
    SegmentLookup(Question question, PartitionFilter selection, List<Partition> catalogued, @Nullable Brokers brokers) {
        this.question = question;
        this.brokers = brokers;
        this.clusterOfBrokers = brokers == null ? null : brokers.clusterId();
        this.logs = brokers == null ? Map.of() : selectedLogs(brokers, selection, catalogued);
    }

    private static Map<TopicIdPartition, PartitionLog> selectedLogs(
            Brokers brokers, PartitionFilter selection, List<Partition> catalogued) {
        String cluster = brokers.clusterId();
        Predicate<TopicIdPartition> isSelected = id -> selection.selects(
                new PartitionKey(cluster, KafkaMapping.uuid(id.topicId()), id.partition()), id.topic());
        Set<String> topics = new TreeSet<>();
        brokers.tieredPartitions().stream().filter(isSelected).forEach(id -> topics.add(id.topic()));
        catalogued.stream().filter(each -> each.cluster().equals(cluster)).forEach(each -> topics.add(each.topic()));
        return Maps.filterKeys(brokers.logs(topics), isSelected::test);
    }

    Lookup in(CatalogueListing listing, Partition partition) {
        if (brokers == null || !partition.cluster().equals(clusterOfBrokers)) {
            return ask(new OffsetLookup(listing, partition, null), 0);
        }
        PartitionLog log = logs.get(
                new TopicIdPartition(Uuid.fromString(partition.topicId()), partition.number(), partition.topic()));
        if (log == null) {
            CurrentLog none =
                    (epoch, offset) -> Optional.of("the topic has been deleted, or is hidden from this login");
            return ask(new OffsetLookup(listing, partition, none), 0);
        }
        return ask(new OffsetLookup(listing, partition, ofLeader(brokers, log)), log.start());
    }

    private Lookup ask(OffsetLookup lookup, long logStart) {
        Instant timestamp = question.timestamp();
        return timestamp == null
                ? lookup.ofOffset(question.offset(), question.epoch())
                : lookup.ofTimestamp(timestamp, Math.max(question.offset(), logStart));
    }

    private static CurrentLog ofLeader(Brokers brokers, PartitionLog log) {
        return (epoch, offset) -> {
            if (log.start() < 0) {
                throw CommandException.kafka(
                        "cannot tell which segment of " + log.partition() + " Kafka would read, because "
                                + log.whyIncomplete().orElseThrow()
                                + ". To go by the catalogue alone, add --bootstrap-server none",
                        null);
            }
            if (offset < log.start()) {
                return Optional.of("not readable, because the log starts at offset " + log.start());
            }
            return new LeadersLog(brokers, log.partition()).has(epoch, offset)
                    ? Optional.empty()
                    : Optional.of("abandoned by an unclean election: the leader's log has no offset " + offset
                            + " in epoch " + epoch);
        };
    }

    /** Whether the brokers have a selected partition, which the catalogue need not know. */
    boolean hasLogs() {
        return !logs.isEmpty();
    }

    /** Explains why no partition had an answer. */
    CommandException noAnswer() {
        String wanted = question.timestamp() == null
                ? "offset " + question.offset() + (question.epoch() == null ? "" : " in epoch " + question.epoch())
                : "a record dated " + question.timestamp() + " or later";
        if (brokers == null) {
            return CommandException.refused("no readable tiered segment has " + wanted
                    + ". To see whether the record is on the brokers' disks, add --bootstrap-server HOST:PORT");
        }
        List<String> places = logs.values().stream()
                .sorted(Comparator.comparing((PartitionLog log) -> !isOnDisk(log))
                        .thenComparing(log -> log.partition().topic())
                        .thenComparing(log -> log.partition().partition()))
                .map(log -> "in " + log.partition() + ", " + whereIn(log))
                .limit(NAMED_PARTITIONS)
                .toList();
        return CommandException.refused("no readable tiered segment has " + wanted
                + (places.isEmpty() ? "" : ": " + String.join("; ", places))
                + (logs.size() > places.size()
                        ? "; name one of the other " + Formats.count(logs.size() - places.size(), "partition")
                                + " with --partition"
                        : ""));
    }

    private boolean isOnDisk(PartitionLog log) {
        Instant timestamp = question.timestamp();
        return log.whyIncomplete().isEmpty()
                && question.offset() < log.end()
                && (timestamp == null
                        ? question.offset() >= log.localStart()
                        : !timestamp.isAfter(Instant.ofEpochMilli(log.newestMs())));
    }

    private String whereIn(PartitionLog log) {
        if (log.whyIncomplete().isPresent()) {
            return "the log is unknown, because " + log.whyIncomplete().get();
        } else if (isOnDisk(log)) {
            return question.epoch() == null
                    ? "the record is only on the brokers' disks"
                    : "the brokers' disks have that offset, possibly in another epoch";
        } else if (question.timestamp() != null) {
            return "the brokers report no such record on their disks either";
        } else if (question.offset() < log.start()) {
            return "the log starts at offset " + log.start();
        } else if (question.offset() >= log.end()) {
            return "the log ends before offset " + log.end();
        }
        return question.epoch() == null
                ? "Kafka expects that offset in the remote storage, so run 'shelfmark check'"
                : "that offset may have another epoch, so leave out --epoch";
    }
}
