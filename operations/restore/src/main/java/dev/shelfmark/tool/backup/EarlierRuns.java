package dev.shelfmark.tool.backup;

import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.restore.files.SettingsBackup.Log;
import dev.shelfmark.tool.restore.files.SettingsBackup.SavedRecord;
import dev.shelfmark.tool.restore.files.SettingsBackup.Topic;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** What the earlier runs of {@code backup-settings} know about the cluster. A missing backup is {@link SettingsBackup#NONE}. */
final class EarlierRuns {
    private final SettingsBackup saved;
    private final SettingsBackup latest;
    private final Supplier<Stream<SettingsBackup>> all;
    private final List<Map<String, Topic>> newestFirst;

    EarlierRuns(SettingsBackup saved, SettingsBackup latest, Supplier<Stream<SettingsBackup>> all) {
        this.saved = saved;
        this.latest = latest;
        this.all = all;
        newestFirst = List.of(latest.topicsById(), saved.topicsById());
    }

    /** Returns the contents of {@code --file}. */
    SettingsBackup saved() {
        return saved;
    }

    /** Returns the previous run, which is the same as {@link #saved} unless it was incomplete. */
    SettingsBackup latest() {
        return latest;
    }

    /** Reads all runs, one at a time. */
    Stream<SettingsBackup> all() {
        return all.get();
    }

    /** Returns the backups that a new one succeeds, the older one first. */
    Stream<SettingsBackup> predecessors() {
        return saved.takenAtMs() == latest.takenAtMs() ? Stream.of(saved) : Stream.of(saved, latest);
    }

    /** Completes a log's offsets with those that it had reached. */
    Log continued(String topicId, int partition, Log now) {
        return continued(
                versionsOf(topicId)
                        .map(topic -> topic.log(partition))
                        .reduce((later, older) -> later.hasEnd() ? later : continued(older, later))
                        .orElse(Log.UNKNOWN),
                now);
    }

    /**
     * A broker that is killed can forget a recent log start offset, and a restore would then bring back deleted records.
     * An unknown end keeps its saved value too, or the next backup could not tell that the log has shrunk.
     */
    static Log continued(Log saved, Log now) {
        boolean hasShrunk = now.isShorterThan(saved);
        // The old start would hide an emptied log's new records. One that has only lost its end is still the same log.
        if (hasShrunk && (now.start() == 0 || now.end() < saved.start())) {
            return now;
        }
        long start = Math.max(saved.start(), now.start());
        long end = now.hasEnd() || !saved.hasEnd() ? now.end() : Math.max(start, saved.end());
        long tieredEnd = hasShrunk ? now.tieredEnd() : Math.max(saved.tieredEnd(), now.tieredEnd());
        return new Log(start, end, tieredEnd > start ? tieredEnd : -1);
    }

    /** Returns the newest saved records of a topic. */
    List<SavedRecord> records(String topicId) {
        return versionsOf(topicId).map(Topic::records).findFirst().orElse(List.of());
    }

    private Stream<Topic> versionsOf(String topicId) {
        return newestFirst.stream().flatMap(topics -> Stream.ofNullable(topics.get(topicId)));
    }
}
