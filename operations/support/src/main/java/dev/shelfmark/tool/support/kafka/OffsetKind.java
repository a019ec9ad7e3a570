package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.tool.support.kafka.Unknown.Cause;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** The offsets that a broker can be asked for. */
public enum OffsetKind {
    START(ListOffsetsRequest.EARLIEST_TIMESTAMP),
    END(ListOffsetsRequest.LATEST_TIMESTAMP),
    LOCAL_START(ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP),
    LATEST_TIERED(ListOffsetsRequest.LATEST_TIERED_TIMESTAMP);

    private static final String BELOW_MIN_ISR = ". It has probably become the leader while fewer replicas than"
            + " min.insync.replicas are in sync, and will answer once the missing replicas are back";

    /** What stands for this offset in a {@code ListOffsets} request. */
    final long timestamp;

    OffsetKind(long timestamp) {
        this.timestamp = timestamp;
    }

    /** Whether a leader has answered with -1 for an offset that every log has. */
    boolean isMissingIn(ListOffsetsResultInfo answer) {
        return this != LATEST_TIERED && answer.offset() < 0;
    }

    /**
     * Returns the likely reason why a leader has not told this offset. A working leader always reports where its log
     * starts, but a new one holds the later offsets back until its high watermark has caught up, which needs enough
     * replicas in sync.
     */
    Unknown silenceOf(int leader) {
        String what = switch (this) {
            case START, LOCAL_START ->
                "does not answer. It may be hanging, may have just stopped, or may be unreachable from this machine";
            case END -> "does not report where the log ends" + BELOW_MIN_ISR;
            case LATEST_TIERED -> "does not report where the tiered records end" + BELOW_MIN_ISR;
        };
        return new Unknown(Cause.SILENT, "broker " + leader + " " + what);
    }
}
