package dev.shelfmark.tool.support.kafka;

import org.apache.kafka.clients.admin.OffsetSpec;

/** The offsets that a leader can be asked for, each with the likely reason why an answer is missing. */
public enum OffsetKind {
    START,
    END,
    LOCAL_START,
    LATEST_TIERED;

    private static final String BELOW_MIN_ISR = ". It has probably become the leader while fewer replicas than"
            + " min.insync.replicas are in sync, and will answer once the missing replicas are back";

    OffsetSpec spec() {
        return switch (this) {
            case START -> OffsetSpec.earliest();
            case END -> OffsetSpec.latest();
            case LOCAL_START -> OffsetSpec.earliestLocal();
            case LATEST_TIERED -> OffsetSpec.latestTiered();
        };
    }

    /**
     * Returns a clause that can follow "because". A working leader always reports where its log starts, but a new one
     * holds the later offsets back until its high watermark has caught up, which needs enough replicas in sync.
     *
     * @param leader -1 if there is none
     */
    String whyUnknown(int leader) {
        if (leader < 0) {
            return "there is no leader";
        }
        String broker = "broker " + leader;
        return switch (this) {
            case START, LOCAL_START ->
                broker + " does not answer. It may be hanging, may have just stopped, or may be unreachable from this"
                        + " machine";
            case END -> broker + " does not report where the log ends" + BELOW_MIN_ISR;
            case LATEST_TIERED -> broker + " does not report where the tiered records end" + BELOW_MIN_ISR;
        };
    }
}
