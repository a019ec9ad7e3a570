package dev.shelfmark.tool.support.kafka;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;

/**
 * What a leader answers to a consumer that asks for one offset. Kafka's consumer hides a failed remote read and retries
 * without a pause, so we send the request ourselves.
 *
 * @param firstOffset where the returned records begin; {@code Long.MAX_VALUE} if there are none
 * @param detail a clause that can follow "because"
 */
public record FetchProbe(Result result, long firstOffset, String detail) {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** A leader answers without records if a remote read takes longer than {@code remote.fetch.max.wait.ms}. */
    private static final int ATTEMPTS = 10;

    private static final int FETCH_WAIT_MS = 500;

    /** What the answer shows. */
    public enum Result {
        /** The leader has returned the batch that holds the offset. */
        SERVED,
        /** The leader has returned only later records, because the offset is in a gap, or compaction has removed it. */
        PASSED,
        /** The offset is outside the log, or in a gap that the leader does not pass. */
        OUT_OF_RANGE,
        /** The leader has failed to read the offset. A lost object and an outage of the bucket look the same. */
        FAILED,
        /** The answer says nothing about the offset. */
        UNKNOWN
    }

    /** Creates an answer without records. */
    public FetchProbe(Result result, String detail) {
        this(result, Long.MAX_VALUE, detail);
    }

    static FetchProbe send(DirectRequests direct, Node leader, TopicIdPartition partition, long offset) {
        if (leader.isEmpty()) {
            return new FetchProbe(Result.UNKNOWN, "the partition has no leader");
        }
        // A leader always returns the first batch, even if it exceeds the limit of one byte.
        var wanted = new FetchRequest.PartitionData(partition.topicId(), offset, -1, 1, Optional.empty());
        FetchRequest.Builder fetch = FetchRequest.Builder.forConsumer(
                ApiKeys.FETCH.latestVersion(false), FETCH_WAIT_MS, 1, Map.of(partition.topicPartition(), wanted));
        FetchProbe late = new FetchProbe(Result.UNKNOWN, "broker " + leader.id() + " has not answered in time");
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            Optional<FetchProbe> answer = direct.send(leader, fetch, TIMEOUT)
                    .map(response -> interpret((FetchResponse) response, offset))
                    .orElse(Optional.of(late));
            if (answer.isPresent()) {
                return answer.get();
            }
        }
        return late;
    }

    /** A leader returns at least one whole batch, or nothing. */
    private static FetchProbe ofRecords(FetchResponseData.PartitionData answer, long offset) {
        long first = FetchResponse.recordsOrFail(answer).batchIterator().next().baseOffset();
        return new FetchProbe(
                first <= offset ? Result.SERVED : Result.PASSED, first, "the leader returns offset " + first);
    }

    /** Returns empty if the leader has sent neither records nor an error. */
    private static Optional<FetchProbe> interpret(FetchResponse response, long offset) {
        FetchResponseData.PartitionData answer = response.data().responses().stream()
                .flatMap(topic -> topic.partitions().stream())
                .findAny()
                .orElse(null);
        if (answer == null) {
            return Optional.empty();
        }
        Errors error = Errors.forCode(answer.errorCode());
        String detail = "the leader answers with " + error;
        return switch (error) {
            case NONE ->
                FetchResponse.recordsSize(answer) > 0 ? Optional.of(ofRecords(answer, offset)) : Optional.empty();
            case OFFSET_OUT_OF_RANGE -> Optional.of(new FetchProbe(Result.OUT_OF_RANGE, detail));
            case UNKNOWN_SERVER_ERROR -> Optional.of(new FetchProbe(Result.FAILED, detail));
            case TOPIC_AUTHORIZATION_FAILED ->
                Optional.of(new FetchProbe(Result.UNKNOWN, "this login lacks Read on the topic. " + Acls.ADVICE));
            default -> Optional.of(new FetchProbe(Result.UNKNOWN, detail));
        };
    }
}
