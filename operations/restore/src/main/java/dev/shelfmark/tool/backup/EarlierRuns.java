package dev.shelfmark.tool.backup;

import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.restore.files.SettingsBackup.Log;
import dev.shelfmark.tool.restore.files.SettingsBackup.SavedRecord;
import dev.shelfmark.tool.restore.files.SettingsBackup.Topic;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** What the earlier runs of {@code backup-settings} know about the cluster. A missing backup is {@link SettingsBackup#NONE}. */
final class EarlierRuns {
    /**
     * The contents of {@code FILE.refused}. Emptied logs grow again, and groups commit again, so a later run could not
     * find these losses by itself.
     *
     * @param atMs when the run began that found them
     */
    record Refusal(int version, long atMs, List<String> losses) {}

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

    /** Returns the offsets that a log has reached. After a loss, they may be those of another log with the same id. */
    Log log(String topicId, int partition) {
        return refusal.isPresent()
                ? Log.UNKNOWN
                : versionsOf(topicId)
                        .map(topic -> Succession.logOf(topic, partition))
                        .reduce(Succession::continued)
                        .orElse(Log.UNKNOWN);
    }

    /** Returns the newest saved records of a topic. */
    List<SavedRecord> records(String topicId) {
        return versionsOf(topicId).map(Topic::records).reduce(List.of(), (older, later) -> later);
    }

    private Stream<Topic> versionsOf(String topicId) {
        return oldestFirst.stream().flatMap(topics -> Stream.ofNullable(topics.get(topicId)));
    }
}
