package dev.shelfmark.plugin.join;

import java.util.Collection;
import java.util.stream.Collectors;

/** What operators are told about a replica with a {@link JoinNote}, with the most urgent case first. */
enum Lateness {
    LEADER("The broker is the late leader of %s. Uploads and retention wait there, so that it deletes nothing, but"
            + " the disks of all replicas fill up, and consumers either skip the earlier records or are stuck."),
    FOLLOWER("The broker is a late follower of %s, whose tiering would wait if it were elected."),
    MOVE("A move to another log directory has stalled for %s, so cancel it at once, before an expiry, a restart or an"
            + " election completes it.");

    private final String description;

    Lateness(String description) {
        this.description = description;
    }

    /** Returns the description with a count, and with at most so many of the partitions. */
    String describe(Collection<String> partitions, int limit) {
        String named = partitions.stream().limit(limit).collect(Collectors.joining(", "));
        String more = partitions.size() > limit ? ", and others that the broker's log lists" : "";
        String count = partitions.size() == 1 ? "1 partition" : partitions.size() + " partitions";
        return description.replace("%s", count + " (" + named + more + ")");
    }
}
