package dev.shelfmark.tool.support.groups;

/** What the operator can do for groups that could skip intact records. A refusal lists the steps in this order. */
public enum GroupAdvice {
    /** The gap lies between two segments, so a group needs nothing but brokers that answer from the catalogue. */
    PASS_WITH_PLUGIN("Make sure that 'shelfmark state' shows a current heartbeat of every running broker, because only"
            + " the plugin takes %s past a gap between two segments"),
    NEXT_UPLOAD("Wait for the partition's next upload, or force one, because the brokers take %s past a gap once a"
            + " segment follows it (docs/guides/repair.md#if-the-first-or-last-segment-is-lost)"),
    STOP("Stop %s now. A consumer that waits for a lost segment also floods the leader's log"),
    MOVE_FIRST("Run the command with --yes, which moves %s to the records that can still be read"),
    MOVE_BY_HAND(
            "Stop %s, and reset only the offsets for which a line above says so (docs/guides/repair.md#move-consumers-past-a-gap)"),
    READ_ON("Let %s read up to the offset shown above"),
    FAIL_THERE("Give %s auto.offset.reset=none, and then use the option above, because no group can get past these"
            + " offsets now (docs/guides/repair.md#move-consumers-past-a-gap)"),
    WAIT_THERE("Accept %s with the option above, because a share group waits at a gap until you move it"
            + " (docs/guides/repair.md#move-consumers-past-a-gap)");

    private final String step;

    GroupAdvice(String step) {
        this.step = step;
    }

    String stepFor(String groups) {
        return step.replace("%s", groups) + ".";
    }
}
