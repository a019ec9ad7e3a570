package dev.shelfmark.tool.support.kafka;

import org.apache.kafka.clients.admin.OffsetSpec;

/** The offsets that a leader can be asked for, each with the likely reason why it does not tell. */
public enum OffsetKind {
    START,
    END,
    LOCAL_START,
    LATEST_TIERED;

    OffsetSpec spec() {
        return switch (this) {
            case START -> OffsetSpec.earliest();
            case END -> OffsetSpec.latest();
            case LOCAL_START -> OffsetSpec.earliestLocal();
            case LATEST_TIERED -> OffsetSpec.latestTiered();
        };
    }

    /**
     * Returns a clause that can follow "because". A working leader always tells where its log starts, but a new one
     * holds the later offsets back until its high watermark has caught up, which needs enough replicas in sync.
     *
     * @param leader -1 if there is none
     */
    String whyUnknown(int leader) {
        if (leader < 0) {
            return "there is no leader";
        }
        return switch (this) {
            case START, LOCAL_START ->
                "broker " + leader
                        + " does not answer. It may hang, have just stopped, or be out of this machine's reach";
            case END, LATEST_TIERED ->
                "broker " + leader + " does not tell where " + (this == END ? "the log ends" : "the tiered records end")
                        + ". It has probably become the leader while fewer replicas than min.insync.replicas are in"
                        + " sync, and will answer once the missing replicas are back";
        };
    }
}
