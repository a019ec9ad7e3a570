package dev.shelfmark.tool.backup;

import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.restore.files.SettingsBackup.Log;
import dev.shelfmark.tool.restore.files.SettingsBackup.SavedRecord;
import dev.shelfmark.tool.restore.files.SettingsBackup.Topic;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** What the earlier runs of {@code backup-settings} know about the cluster. A missing backup is {@link SettingsBackup#NONE}. */
final class EarlierRuns {
    /**
     * The contents of {@code FILE.refused}. Emptied logs grow again, and groups commit again, so a later run could not
     * find these losses by itself.
     *
     * @param atMs when the run began that found them
     * @param hasEmptiedLogs whether this run or a later one has found a log emptied
     */
    record Refusal(int version, long atMs, List<String> losses, boolean hasEmptiedLogs) {}

    final SettingsBackup saved;

    /** {@code FILE.incomplete}, if it is newer than {@link #saved}. After a long outage, it may be the better one. */
    final SettingsBackup newer;

    final Optional<Refusal> refusal;

    private final List<Map<String, Topic>> oldestFirst;

    EarlierRuns(SettingsBackup saved, SettingsBackup newer, Optional<Refusal> refusal) {
        this.saved = saved;
        this.newer = newer;
        this.refusal = refusal;
        this.oldestFirst = List.of(Succession.byId(saved.topics()), Succession.byId(newer.topics()));
    }

    /**
     * Completes the topics' offsets with those that their logs had reached, unless a log was emptied, because its old
     * offsets would hide its new records. One emptied log casts doubt on all, because a disk holds many, and a busy one may
     * already have grown past its saved end.
     */
    List<Topic> continued(List<Topic> current) {
        boolean isInDoubt = hasEmptiedLogs(current);
        return current.stream()
                .map(topic -> topic.withPartitions(numbers(topic)
                        .mapToObj(number -> Succession.continued(
                                isInDoubt ? Log.UNKNOWN : log(topic, number), Succession.logOf(topic, number)))
                        .toList()))
                .toList();
    }

    private Log log(Topic topic, int partition) {
        return versionsOf(topic.id())
                .map(version -> Succession.logOf(version, partition))
                .reduce(Succession::continued)
                .orElse(Log.UNKNOWN);
    }

    /** Returns what later runs must know of a refused backup; empty if it shows nothing new. */
    Optional<Refusal> refusalAfter(SettingsBackup refused, List<String> fading) {
        if (fading.isEmpty()) {
            return Optional.empty();
        }
        Refusal first = refusal.orElse(new Refusal(JsonFile.VERSION, refused.takenAtMs(), fading, false));
        return Optional.of(
                new Refusal(JsonFile.VERSION, first.atMs(), first.losses(), hasEmptiedLogs(refused.topics())));
    }

    private boolean hasEmptiedLogs(List<Topic> current) {
        return refusal.filter(Refusal::hasEmptiedLogs).isPresent()
                || current.stream().anyMatch(this::hasEmptiedLog);
    }

    private boolean hasEmptiedLog(Topic topic) {
        return numbers(topic)
                .anyMatch(number -> Succession.wasEmptied(log(topic, number), Succession.logOf(topic, number)));
    }

    private static IntStream numbers(Topic topic) {
        return IntStream.range(0, topic.partitions().size());
    }

    /** Returns the newest saved records of a topic. */
    List<SavedRecord> records(String topicId) {
        return versionsOf(topicId).map(Topic::records).reduce(List.of(), (older, later) -> later);
    }

    private Stream<Topic> versionsOf(String topicId) {
        return oldestFirst.stream().flatMap(topics -> Stream.ofNullable(topics.get(topicId)));
    }
}
