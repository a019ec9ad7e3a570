package dev.shelfmark.compat.broker;

import dev.shelfmark.plugin.broker.BrokerThread;

/**
 * A call that Kafka has made to the plugin.
 *
 * @param process the id of the broker's process
 * @param thread the name of the calling thread
 * @param detail depends on the kind, and may be empty
 */
record Call(long process, String thread, Kind kind, String detail) {
    /** The detail of a call that has failed because the test asked for that. */
    static final String REFUSED = "refused";

    enum Kind {
        /** The detail is the plugin's objection to the settings, if it has one. */
        CONFIGURE,
        ANNOUNCE,
        STOP,
        IS_READY,
        LIST,
        /** Kafka has reached the end of a partition's list. The detail has the segments' ids, in their order. */
        END_OF_LIST,
        /** Not a call, but what the log's metrics said when Kafka listed the partition. */
        METRICS,
        LIST_EPOCH,
        LOOKUP,
        NEXT_WITH_TXN_INDEX,
        HIGHEST_OFFSET,
        SIZE,
        DELETE_PARTITION,
        // These are named after a segment's new state. The detail is the segment's id.
        COPY_SEGMENT_STARTED,
        COPY_SEGMENT_FINISHED,
        DELETE_SEGMENT_STARTED,
        DELETE_SEGMENT_FINISHED
    }

    static Call parse(String line) {
        String[] fields = line.split("\t", 4);
        return new Call(Long.parseLong(fields[0]), fields[1], Kind.valueOf(fields[2]), fields[3]);
    }

    String toLine() {
        return process + "\t" + thread + "\t" + kind + "\t" + detail.replace('\n', ' ') + "\n";
    }

    /** Whether the broker's latest process has made this call. */
    boolean isOf(Broker broker) {
        return process == broker.pid();
    }

    /** What the plugin takes the calling thread for. */
    BrokerThread threadKind() {
        return BrokerThread.named(thread);
    }

    @Override
    public String toString() {
        return kind + " on the thread '" + thread + "'";
    }
}
