package dev.shelfmark.bench;

/** What Shelfmark's median must reach, as a multiple of what it is compared with or as a value of its own. */
enum Target {
    QUERY("a guide's query against plain SQL", "at most 3 times, or under 50 ms", 3, 50),
    /** Ten times as long would be exactly linear, but a larger catalogue also fits less well into the caches. */
    LINEAR("a guide's query at ten times the size", "at most 15 times, or under 50 ms", 15, 50),
    SELECTIVE("one segment or a rare state against the command state", "at most 1.5 times", 1.5, 0),
    LISTING("a full listing against psql", "at most 2.5 times", 2.5, 0),
    IMPORT("the import against Kafka's replay", "at most 1.2 times", 1.2, 0),
    COMPARED_IMPORT("the import and its comparison against Kafka's replay", "at most 2.5 times", 2.5, 0),
    RESTART("a restart without history against Kafka's", "at most 1.05 times", 1.05, 0);

    final String subject;
    final String limit;
    private final double ratio;
    private final double alwaysBelow;

    Target(String subject, String limit, double ratio, double alwaysBelow) {
        this.subject = subject;
        this.limit = limit;
        this.ratio = ratio;
        this.alwaysBelow = alwaysBelow;
    }

    boolean isMet(double ours, double theirs) {
        return ours < alwaysBelow || ours <= ratio * theirs;
    }
}
