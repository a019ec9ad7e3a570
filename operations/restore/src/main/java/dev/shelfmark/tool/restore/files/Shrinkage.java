package dev.shelfmark.tool.restore.files;

import com.google.common.collect.Maps;
import dev.shelfmark.tool.restore.files.SettingsBackup.Position;
import dev.shelfmark.tool.restore.files.SettingsBackup.Topic;
import dev.shelfmark.tool.support.console.Formats;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Says in what a backup has markedly less than another. Lost disks and a deliberate deletion can look the same, so the
 * timer only keeps the other backup, and a restore asks the operator.
 */
public final class Shrinkage {
    private Shrinkage() {}

    /**
     * Returns phrases such as "1 instead of 3 groups", or none.
     *
     * @param withGroups false if {@code backup} could not read all groups, so that their number means nothing
     */
    public static List<String> of(SettingsBackup backup, SettingsBackup other, boolean withGroups) {
        List<String> found = new ArrayList<>();
        List<String> shorter = shorterLogs(backup, other);
        if (!shorter.isEmpty()) {
            found.add("shorter logs (" + Formats.some(shorter) + ")");
        }
        found.addAll(ofCounts(backup, other, withGroups));
        return found;
    }

    /** Like {@link #of}, but ignores the lengths of the logs. */
    public static List<String> ofCounts(SettingsBackup backup, SettingsBackup other, boolean withGroups) {
        List<String> found = new ArrayList<>();
        Map<String, Integer> records = new HashMap<>();
        backup.topics()
                .forEach(topic -> records.put(topic.name(), topic.records().size()));
        for (Topic theirs : other.topics()) {
            int saved = records.getOrDefault(theirs.name(), 0);
            addIfHalved(found, saved, theirs.records().size(), "records of " + theirs.name());
        }
        compare(found, backup.topicsById().keySet(), other.topicsById().keySet(), "topics");
        if (withGroups) {
            compare(found, withOffsets(backup.groups()), withOffsets(other.groups()), "groups");
            compare(found, withOffsets(backup.shareGroups()), withOffsets(other.shareGroups()), "share groups");
        }
        return found;
    }

    /** Returns a phrase for each log that ends earlier in {@code backup} than in the other one. */
    private static List<String> shorterLogs(SettingsBackup backup, SettingsBackup other) {
        List<String> shorter = new ArrayList<>();
        Map<String, Topic> byId = backup.topicsById();
        for (Topic theirs : other.topics()) {
            Topic ours = byId.getOrDefault(theirs.id(), theirs);
            for (int number = 0; number < ours.partitions().size(); number++) {
                if (ours.log(number).isShorterThan(theirs.log(number))) {
                    shorter.add(ours.name() + "-" + number + " ends at "
                            + ours.log(number).end());
                }
            }
        }
        return shorter;
    }

    /** Counts, because short-lived names come and go. But clients may also have created as many anew after a loss. */
    private static void compare(List<String> found, Set<String> ours, Set<String> theirs, String what) {
        if (!theirs.isEmpty() && Collections.disjoint(ours, theirs)) {
            found.add("none of the same " + what);
        } else {
            addIfHalved(found, ours.size(), theirs.size(), what);
        }
    }

    private static void addIfHalved(List<String> found, int ours, int theirs, String what) {
        if (theirs > 0 && ours <= theirs / 2) {
            found.add(ours + " instead of " + theirs + " " + what);
        }
    }

    private static Set<String> withOffsets(Map<String, List<Position>> groups) {
        return Maps.filterValues(groups, positions -> !positions.isEmpty()).keySet();
    }
}
