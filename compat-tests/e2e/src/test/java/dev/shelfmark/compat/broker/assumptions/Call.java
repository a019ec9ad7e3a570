package dev.shelfmark.compat.broker.assumptions;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.plugin.broker.BrokerThread;

/**
 * A call that Kafka has made to the plugin.
 *
 * @param process the id of the broker's process
 * @param thread the name of the calling thread
 * @param subject which part of the partition the call is about, as {@link CallLog#refuse(Kind, Object)} describes, or empty
 * @param detail depends on the kind, and may be empty
 */
record Call(long process, String thread, Kind kind, String subject, String detail) {
    /** The detail of a call that has failed because the test asked for that. */
    static final String REFUSED = "refused";

    enum Kind {
        /** The detail is the plugin's objection to the settings, if it has one. */
        CONFIGURE("the plugin's configuration"),
        ANNOUNCE("the announcement of a leader"),
        STOP("the stop of a partition"),
        IS_READY("the question whether a partition is ready"),
        LIST("the request for a partition's segments"),
        /** Kafka has reached the end of a partition's list. The detail has the segments' ids, in their order. */
        END_OF_LIST("the end of a partition's list"),
        /** Not a call, but what the log's metrics said when Kafka listed the partition. */
        METRICS("the reading of a log's metrics"),
        LIST_EPOCH("the request for a leader epoch's segments"),
        LOOKUP("the lookup of a segment"),
        NEXT_WITH_TXN_INDEX("the lookup of a transaction index"),
        HIGHEST_OFFSET("the request for the highest tiered offset"),
        SIZE("the request for a partition's size"),
        DELETE_PARTITION("the report of a partition's deletion"),
        // These are named after a segment's new state. The detail is the segment's id.
        COPY_SEGMENT_STARTED("the report of an upload's start"),
        COPY_SEGMENT_FINISHED("the report of an upload's end"),
        DELETE_SEGMENT_STARTED("the report of a deletion's start"),
        DELETE_SEGMENT_FINISHED("the report of a deletion's end");

        /** What a failure's reason calls it. */
        final String words;

        Kind(String words) {
            this.words = words;
        }
    }

    static Call parse(String line) {
        String[] fields = line.split("\t", 5);
        return new Call(Long.parseLong(fields[0]), fields[1], Kind.valueOf(fields[2]), fields[3], fields[4]);
    }

    String toLine() {
        return process + "\t" + thread + "\t" + kind + "\t" + subject + "\t" + detail.replace('\n', ' ') + "\n";
    }

    /** Whether the broker's latest process has made this call. */
    boolean isOf(Broker broker) {
        return process == broker.pid();
    }

    boolean wasRefused() {
        return detail.equals(REFUSED);
    }

    /** Tells the calling thread from its namesakes in other brokers. */
    String caller() {
        return process + " " + thread;
    }

    /** What the plugin takes the calling thread for. */
    BrokerThread threadKind() {
        return BrokerThread.named(thread);
    }

    @Override
    public String toString() {
        return kind.words + " on the thread '" + thread + "'";
    }
}
