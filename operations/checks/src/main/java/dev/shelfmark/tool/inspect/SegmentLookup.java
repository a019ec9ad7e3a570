package dev.shelfmark.tool.inspect;

import com.google.common.collect.Maps;
import com.google.common.collect.RangeSet;
import dev.shelfmark.audit.Lookup;
import dev.shelfmark.audit.Lookup.Candidate;
import dev.shelfmark.audit.Partition;
import dev.shelfmark.audit.Segment;
import dev.shelfmark.audit.internal.CurrentLog;
import dev.shelfmark.audit.internal.OffsetLookup;
import dev.shelfmark.audit.internal.Values;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.Leaders;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TolerantLeaders;
import dev.shelfmark.tool.support.log.GivenUpGaps;
import dev.shelfmark.tool.support.log.LeaderLog;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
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
    private final CatalogueListing listing;
    private final List<Partition> catalogued;
    private final @Nullable Brokers brokers;
    private final @Nullable Leaders leaders;
    private final @Nullable String clusterOfBrokers;
    private final Map<TopicIdPartition, Answer<PartitionLog>> logs = new HashMap<>();
    private final Map<TopicPartition, Answer<LeaderLog>> leaderLogs = new HashMap<>();

    /** Asks the brokers for the logs of the selected partitions, including those that have not uploaded anything yet. */
    SegmentLookup(
            Question question,
            CatalogueListing listing,
            PartitionFilter selection,
            List<Partition> catalogued,
            @Nullable Brokers brokers) {
        this.question = question;
        this.listing = listing;
        this.catalogued = catalogued;
        this.brokers = brokers;
        this.clusterOfBrokers = brokers == null ? null : brokers.clusterId();
        this.leaders = brokers == null ? null : new TolerantLeaders(brokers);
        if (brokers != null && leaders != null) {
            askForLogs(brokers, leaders, selection);
        }
    }

    private void askForLogs(Brokers brokers, Leaders leaders, PartitionFilter selection) {
        String cluster = brokers.clusterId();
        Predicate<TopicIdPartition> isSelected = id -> selection.selects(
                new PartitionKey(cluster, KafkaMapping.uuid(id.topicId()), id.partition()), id.topic());
        Set<String> topics = new TreeSet<>();
        brokers.tieredPartitions().stream().filter(isSelected).forEach(id -> topics.add(id.topic()));
        catalogued.stream().filter(each -> each.cluster().equals(cluster)).forEach(each -> topics.add(each.topic()));
        // Not through the tolerant leaders, which would give up on a partition that lacks only its end offset.
        logs.putAll(Maps.filterKeys(brokers.logs(topics), isSelected::test));
        leaderLogs.putAll(LeaderLog.ask(
                leaders,
                logs.keySet().stream().map(TopicIdPartition::topicPartition).collect(Collectors.toSet())));
    }

    Lookup in(Partition partition) {
        if (brokers == null || !partition.cluster().equals(clusterOfBrokers)) {
            return ask(new OffsetLookup(listing, partition, null), 0);
        }
        TopicPartition name = new TopicPartition(partition.topic(), partition.number());
        if (!logs.containsKey(new TopicIdPartition(Uuid.fromString(partition.topicId()), name))) {
            CurrentLog none =
                    (epoch, offset) -> Optional.of("the topic has been deleted, or is hidden from this login");
            return ask(new OffsetLookup(listing, partition, none), 0);
        }
        OffsetLookup lookup = new OffsetLookup(listing, partition, (epoch, offset) -> whyAbsent(name, epoch, offset));
        long start = Objects.requireNonNull(leaderLogs.get(name))
                .map(LeaderLog::start)
                .orElse(0L);
        Lookup found = ask(lookup, start);
        Segment first = found.segment().orElse(null);
        if (first == null || first.startOffset() >= start || !hasOnlyDeletedMatches(first, name, brokers)) {
            return found;
        }
        List<Candidate> candidates =
                new ArrayList<>(ask(lookup, first.endOffset() + 1).candidates());
        candidates.add(new Candidate(
                first, false, "its only records that are recent enough lie below the log start offset " + start));
        return new Lookup(candidates);
    }

    private Lookup ask(OffsetLookup lookup, long logStart) {
        Instant timestamp = question.timestamp();
        return timestamp == null
                ? lookup.ofOffset(question.offset(), question.epoch())
                : lookup.ofTimestamp(timestamp, Math.max(question.offset(), logStart));
    }

    /**
     * If delete-records has removed the beginning of a segment, the segment's newest timestamp may be that of a deleted
     * record. The row cannot tell, so we let the leader search the segment.
     */
    private boolean hasOnlyDeletedMatches(Segment segment, TopicPartition partition, Brokers brokers) {
        Instant timestamp = question.timestamp();
        if (timestamp == null) {
            return false;
        }
        // A negative timestamp would ask Kafka for something else.
        long sinceMs = timestamp.isBefore(Instant.EPOCH) ? 0 : timestamp.toEpochMilli();
        long offset =
                require(partition, brokers.firstRecordSince(partition, sinceMs)).offset();
        return offset < 0 || offset > segment.endOffset();
    }

    private Optional<String> whyAbsent(TopicPartition partition, int epoch, long offset) {
        LeaderLog log = require(partition, Objects.requireNonNull(leaderLogs.get(partition)));
        if (log.predates(epoch, offset)) {
            log = require(partition, LeaderLog.ask(Objects.requireNonNull(leaders), log.partition()));
        }
        if (offset < log.start()) {
            return Optional.of("not readable, because the log starts at offset " + log.start());
        }
        return log.mayHave(epoch, offset)
                ? Optional.empty()
                : Optional.of("abandoned by an unclean election: the leader's log has no offset " + offset
                        + " in epoch " + epoch);
    }

    private static <T> T require(TopicPartition partition, Answer<T> answer) {
        return answer.known()
                .orElseThrow(() -> CommandException.kafka(
                        "cannot tell which segment of " + partition + " Kafka would read, because "
                                + answer.unknown().orElseThrow().why()
                                + ". To go by the catalogue alone, add --bootstrap-server none",
                        null));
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
            return CommandException.refused("no readable tiered segment has " + wanted + gapsWithoutBrokers()
                    + ". To see whether the record is on the brokers' disks, add --bootstrap-server HOST:PORT");
        }
        List<String> places = logs.entrySet().stream()
                .sorted(Map.Entry.<TopicIdPartition, Answer<PartitionLog>>comparingByValue(Comparator.comparing(
                                log -> !log.map(this::isOnDisk).orElse(false)))
                        .thenComparing(log -> log.getKey().topic())
                        .thenComparing(log -> log.getKey().partition()))
                .map(log -> "in " + log.getKey().topicPartition() + ", " + whereIn(log.getKey(), log.getValue()))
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
        return question.offset() < log.end()
                && (timestamp == null
                        ? question.offset() >= log.localStart()
                        : log.newestMs().stream()
                                .anyMatch(newestMs -> !timestamp.isAfter(Instant.ofEpochMilli(newestMs))));
    }

    private String whereIn(TopicIdPartition partition, Answer<PartitionLog> answer) {
        PartitionLog log = answer.known().orElse(null);
        if (log == null) {
            return "the log is unknown, because "
                    + answer.unknown().orElseThrow().why();
        } else if (isOnDisk(log)) {
            return question.epoch() == null
                    ? "the record is only on the brokers' disks"
                    : "the brokers' disks have that offset, possibly in another epoch";
        } else if (question.timestamp() != null) {
            return log.newestMs().isPresent()
                    ? "the brokers report no such record on their disks either"
                    : "it is unknown whether the brokers' disks have such a record";
        } else if (question.offset() < log.start()) {
            return "the log starts at offset " + log.start();
        } else if (question.offset() >= log.end()) {
            return "the log ends before offset " + log.end();
        }
        return question.epoch() == null
                ? gapInLeadersLog(partition)
                        .orElse("Kafka expects that offset in the remote storage, so run 'shelfmark check'")
                : "that offset may have another epoch, so leave out --epoch";
    }

    private Optional<String> gapInLeadersLog(TopicIdPartition partition) {
        PartitionKey key = KafkaMapping.key(Objects.requireNonNull(clusterOfBrokers), partition);
        return Objects.requireNonNull(leaderLogs.get(partition.topicPartition()))
                .known()
                .flatMap(log -> givenUpGap(key, gaps -> gaps.offsetsIn(log)));
    }

    /** Each partition costs a listing of its deleted rows, so a lookup in many partitions does without their gaps. */
    private String gapsWithoutBrokers() {
        if (question.timestamp() != null || question.epoch() != null || catalogued.size() > NAMED_PARTITIONS) {
            return "";
        }
        List<String> places = catalogued.stream()
                .flatMap(partition -> givenUpGap(Values.key(partition), gaps -> gaps.offsetsBetween(List.of()))
                        .map(gap -> "in " + partition + ", " + gap)
                        .stream())
                .toList();
        return places.isEmpty() ? "" : ": " + String.join("; ", places);
    }

    /** Names the given-up gap that contains the offset, which no readable segment holds. */
    private Optional<String> givenUpGap(PartitionKey key, Function<GivenUpGaps, RangeSet<Long>> ofThisLog) {
        return Optional.ofNullable(
                        ofThisLog.apply(GivenUpGaps.read(listing, key)).rangeContaining(question.offset()))
                .map(gap -> "offsets " + gap.lowerEndpoint() + " to " + (gap.upperEndpoint() - 1) + " were given up");
    }
}
