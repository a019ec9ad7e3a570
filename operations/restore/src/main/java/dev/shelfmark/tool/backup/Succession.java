package dev.shelfmark.tool.backup;

import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.restore.files.SettingsBackup.Log;
import dev.shelfmark.tool.restore.files.SettingsBackup.Topic;
import dev.shelfmark.tool.support.console.Formats;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares a new backup with the saved one. After a disaster, a scheduled backup may find an emptied cluster at the old
 * address, even with the old cluster id and topic ids, and would otherwise destroy the file that the restore needs.
 */
final class Succession {
    private Succession() {}

    /** Shows that a cluster's only group or only topic was deleted, which looks like a loss in the backups alone. */
    interface Evidence {
        /** Whether the log that stores a group's offsets is known to have a record from before this time. */
        boolean groupsLogPredates(String group, long timeMs);

        /** Whether the cluster is known to have a record from before this time. */
        boolean clusterPredates(long timeMs);
    }

    /**
     * Something that a saved backup has, and the next one lacks.
     *
     * @param fades whether the loss is certain now, but will no longer show once clients have written again
     */
    record Loss(String text, boolean fades) {}

    /**
     * Returns what would be lost if {@code next} replaced {@code saved}, other than by expiry or by the deletion of some
     * topics or groups.
     *
     * @param withRecords the topics of {@code --save-records}
     * @param hasAllGroups false if an outage or an ACL hides groups from {@code next}
     */
    static List<Loss> losses(
            SettingsBackup saved,
            SettingsBackup next,
            Set<String> withRecords,
            boolean hasAllGroups,
            Evidence evidence) {
        Map<String, Topic> current = byId(next.topics());
        List<Topic> remaining = saved.topics().stream()
                .filter(topic -> current.containsKey(topic.id()))
                .toList();
        List<Loss> losses = new ArrayList<>();
        if (remaining.isEmpty()
                && !saved.topics().isEmpty()
                && !(saved.topics().size() == 1 && evidence.clusterPredates(saved.takenAtMs()))) {
            losses.add(new Loss("the brokers show none of the saved topics", false));
        }
        List<String> shrunk = shrunkLogs(saved, current);
        if (!shrunk.isEmpty()) {
            losses.add(new Loss("these logs end earlier than in the saved backup: " + Formats.some(shrunk), true));
        }
        // Kafka deletes a topic's offsets together with the topic.
        Set<String> names = remaining.stream().map(Topic::name).collect(Collectors.toSet());
        if (haveAllGroupsVanished(saved, next, names, evidence)) {
            losses.add(new Loss("all groups have lost their offsets", hasAllGroups));
        }
        for (Topic topic : saved.topics()) {
            boolean exists = current.containsKey(topic.id());
            if (!topic.records().isEmpty() && exists != withRecords.contains(topic.name())) {
                losses.add(new Loss(
                        "the saved records of " + topic.name() + " would be dropped, because "
                                + (exists ? "--save-records no longer names the topic" : "the topic was deleted"),
                        false));
            }
        }
        return losses;
    }

    private static boolean haveAllGroupsVanished(
            SettingsBackup saved, SettingsBackup next, Set<String> topics, Evidence evidence) {
        List<String> before = groups(saved)
                .filter(group -> group.getValue().stream().anyMatch(position -> topics.contains(position.topic())))
                .map(Map.Entry::getKey)
                .toList();
        if (before.isEmpty() || groups(next).anyMatch(group -> !group.getValue().isEmpty())) {
            return false;
        }
        // A share group has its offsets in another log, so only a group that has gone altogether counts as deleted.
        boolean isOnlyGroupGone =
                before.size() == 1 && groups(next).noneMatch(group -> before.contains(group.getKey()));
        return !(isOnlyGroupGone && evidence.groupsLogPredates(before.get(0), saved.takenAtMs()));
    }

    private static List<String> shrunkLogs(SettingsBackup saved, Map<String, Topic> current) {
        List<String> shrunk = new ArrayList<>();
        for (Topic before : saved.topics()) {
            Topic now = current.getOrDefault(before.id(), before);
            for (int number = 0; number < now.partitions().size(); number++) {
                Log log = now.partitions().get(number);
                if (hasShrunk(logOf(before, number), log)) {
                    shrunk.add(now.name() + "-" + number + " (at " + log.end() + " instead of "
                            + logOf(before, number).end() + ")");
                }
            }
        }
        return shrunk;
    }

    /**
     * Completes a log's offsets with the saved ones, which never decrease in a healthy log. A broker that is killed can
     * forget a recent log start offset, and a restore would then bring back deleted records. An unknown end keeps its
     * saved value too, or the next backup could not tell that the log has shrunk.
     */
    static Log continued(Log saved, Log now) {
        if (wasEmptied(saved, now)) {
            return now;
        }
        long start = Math.max(saved.start(), now.start());
        long end = now.hasEnd() || !saved.hasEnd() ? now.end() : Math.max(start, saved.end());
        long tieredEnd = hasShrunk(saved, now) ? now.tieredEnd() : Math.max(saved.tieredEnd(), now.tieredEnd());
        return new Log(start, end, tieredEnd > start ? tieredEnd : -1);
    }

    /** A log that has only lost its newest records, as in a power failure, is still the one that was saved. */
    static boolean wasEmptied(Log saved, Log now) {
        return hasShrunk(saved, now) && (now.start() == 0 || now.end() < saved.start());
    }

    private static boolean hasShrunk(Log saved, Log now) {
        return now.hasEnd() && now.end() < Math.max(saved.start(), saved.end());
    }

    static Log logOf(Topic topic, int partition) {
        return partition < topic.partitions().size() ? topic.partitions().get(partition) : Log.UNKNOWN;
    }

    static Map<String, Topic> byId(List<Topic> topics) {
        return topics.stream().collect(Collectors.toMap(Topic::id, topic -> topic, (first, second) -> first));
    }

    private static Stream<Map.Entry<String, List<SettingsBackup.Position>>> groups(SettingsBackup backup) {
        return Stream.concat(backup.groups().entrySet().stream(), backup.shareGroups().entrySet().stream());
    }
}
