package dev.shelfmark.plugin.calls;

/** The kinds of reads that Kafka makes. */
enum Read {
    LOOKUP("lookup"),
    NEXT_WITH_TXN_INDEX("next-with-txn-index"),
    HIGHEST_OFFSET("highest-offset"),
    LIST("list"),
    LIST_EPOCH("list-epoch"),
    SIZE("size");

    /** The name of the call in metrics and in the log. */
    final String label;

    Read(String label) {
        this.label = label;
    }
}
