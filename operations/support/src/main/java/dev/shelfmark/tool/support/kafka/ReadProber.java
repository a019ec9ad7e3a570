package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.ReadProbe.Result;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.FinalizedVersionRange;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.jspecify.annotations.Nullable;

/** Sends {@linkplain ReadProbe probes}, one at a time. Not thread-safe. */
final class ReadProber implements AutoCloseable {

    /** The feature level of {@code metadata.version} 4.0-IV0. */
    private static final short KAFKA_4_0 = 22;

    private static final int ORDINARY_TIMEOUT_MS = 10_000;

    private final KafkaConnection connection;
    private final KafkaClients kafka;

    /**
     * A separate client, because the usual one retries a slow request, and each retry would tie up another broker
     * thread.
     */
    private @Nullable Admin withoutRetries;

    ReadProber(KafkaConnection connection, KafkaClients kafka) {
        this.connection = connection;
        this.kafka = kafka;
    }

    /** See {@link Brokers#runKafka4}. */
    boolean runKafka4() {
        return kafka.getUnless(
                        UnsupportedVersionException.class,
                        "describe the cluster's features",
                        kafka.admin().describeFeatures().featureMetadata())
                .map(features -> features.finalizedFeatures().get("metadata.version"))
                .map(FinalizedVersionRange::maxVersionLevel)
                .filter(level -> level >= KAFKA_4_0)
                .isPresent();
    }

    /** See {@link Brokers#probe}. */
    ReadProbe probe(TopicPartition partition, long sinceMs, Set<Integer> spared) {
        int leader = leaderOf(partition);
        if (leader < 0 || spared.contains(leader)) {
            return ReadProbe.of(partition, sinceMs, leader, Result.NOTHING_TO_READ);
        }
        // Ask for the local start first. It only ever rises, so a record below it cannot have been read from the disk.
        long localStart =
                offset(kafka.admin(), partition, OffsetSpec.earliestLocal()).orElse(-1L);
        // The probe's own client asks this, so that it knows its way to the leader before we measure the time.
        if (localStart <= 0 || !startsBefore(partition, localStart)) {
            return ReadProbe.of(partition, sinceMs, leader, Result.NOTHING_TO_READ);
        }
        if (lacksTimestamps(partition)) {
            return ReadProbe.of(partition, sinceMs, leader, Result.NOT_FOUND);
        }
        long began = System.nanoTime();
        try {
            ListOffsetsResultInfo found = readRecord(partition, sinceMs);
            if (found.offset() >= 0 && found.offset() < localStart) {
                return new ReadProbe(partition, sinceMs, leader, Result.READ, found.offset(), found.timestamp());
            }
            // Retention may just have deleted the last tiered records.
            Result result = startsBefore(partition, localStart) ? Result.NOT_FOUND : Result.NOTHING_TO_READ;
            return ReadProbe.of(partition, sinceMs, leader, result);
        } catch (CommandException e) {
            if (e.getCause() instanceof AuthorizationException || e.getCause() instanceof AuthenticationException) {
                throw e;
            }
            // Without retries, Kafka's client reports every retriable error as a timeout, so we go by the elapsed time.
            boolean waited = System.nanoTime() - began > ReadProbe.TIMEOUT.toNanos() / 2;
            Result result = waited ? afterTimeout(partition, leader) : afterError(partition, leader, e);
            return ReadProbe.of(partition, sinceMs, leader, result);
        }
    }

    /**
     * Whether the leader's disk has records, but none with a timestamp. The leader would then download a whole segment,
     * and search on in its local log. If it times out meanwhile, Kafka's interrupt can close a local segment's file.
     */
    private boolean lacksTimestamps(TopicPartition partition) {
        return lookUp(kafka.admin(), partition, OffsetSpec.maxTimestamp())
                .filter(newest -> newest.offset() >= 0 && newest.timestamp() < 0)
                .isPresent();
    }

    private boolean startsBefore(TopicPartition partition, long offset) {
        return offset(withoutRetries(), partition, OffsetSpec.earliest()).orElse(offset) < offset;
    }

    private Admin withoutRetries() {
        if (withoutRetries == null) {
            withoutRetries = connection.adminWithoutRetries(ReadProbe.TIMEOUT);
        }
        return withoutRetries;
    }

    private ListOffsetsResultInfo readRecord(TopicPartition partition, long sinceMs) {
        return kafka.get(
                "read a tiered record of " + partition,
                withoutRetries()
                        .listOffsets(Map.of(partition, OffsetSpec.forTimestamp(sinceMs)))
                        .partitionResult(partition));
    }

    private Result afterTimeout(TopicPartition partition, int leader) {
        try {
            boolean answers =
                    offset(kafka.admin(), partition, OffsetSpec.earliest()).isPresent();
            return answers && leaderOf(partition) == leader ? Result.TIMED_OUT : Result.LEADER_LOST;
        } catch (CommandException e) {
            // The caller must learn that the read may still hold a thread. A lasting error also fails the next probe.
            return Result.LEADER_LOST;
        }
    }

    /** A leader that has just started fails every lookup until it has loaded the metadata of its tiered segments. */
    private Result afterError(TopicPartition partition, int leader, CommandException failure) {
        Optional<Long> latestTiered = offset(kafka.admin(), partition, OffsetSpec.latestTiered());
        if (latestTiered.isEmpty() || leaderOf(partition) != leader) {
            return Result.NOTHING_TO_READ;
        }
        boolean isLoading = latestTiered.get() < 0
                && kafka.settings(List.of(partition.topic()))
                        .apply(partition.topic())
                        .uploadsEnabled();
        return isLoading || failure.getCause() instanceof RetriableException ? Result.NOT_READY : Result.FAILED;
    }

    private int leaderOf(TopicPartition partition) {
        return KafkaClients.leaders(kafka.describe(List.of(partition.topic()))).getOrDefault(partition, -1);
    }

    /** Returns an offset that the leader knows without a remote read, or empty if the leader does not return one. */
    private Optional<Long> offset(Admin admin, TopicPartition partition, OffsetSpec which) {
        return lookUp(admin, partition, which).map(ListOffsetsResultInfo::offset);
    }

    private Optional<ListOffsetsResultInfo> lookUp(Admin admin, TopicPartition partition, OffsetSpec which) {
        ListOffsetsOptions options = new ListOffsetsOptions().timeoutMs(ORDINARY_TIMEOUT_MS);
        try {
            return Optional.of(kafka.get(
                    "list the offsets of " + partition,
                    admin.listOffsets(Map.of(partition, which), options).partitionResult(partition)));
        } catch (CommandException e) {
            if (e.getCause() instanceof RetriableException || e.getCause() instanceof UnsupportedVersionException) {
                return Optional.empty();
            }
            throw e;
        }
    }

    @Override
    public void close() {
        if (withoutRetries != null) {
            withoutRetries.close(KafkaClients.CLOSE_TIMEOUT);
        }
    }
}
