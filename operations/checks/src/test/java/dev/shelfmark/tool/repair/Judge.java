package dev.shelfmark.tool.repair;

import dev.shelfmark.tool.repair.ModelBucket.Upload;
import dev.shelfmark.tool.repair.ModelLog.Message;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Decides whether an action has destroyed the last copy of a record. The judge knows which records are retained, and
 * which objects hold them. It sees neither rows nor findings, and must never use the commands' code, or it would share
 * their mistakes.
 */
record Judge(ModelLog log, ModelBucket bucket) {

    /**
     * Runs an action, and returns the retained records that had an intact copy before, but have none afterwards.
     *
     * @param sacrificed the segments whose loss the operator has accepted
     */
    Set<Message> recordsLostBy(Runnable action, List<Upload> sacrificed) {
        Set<Message> lost = new LinkedHashSet<>(log.retained());
        lost.retainAll(recordsWithACopy());
        sacrificed.forEach(upload -> upload.records.forEach(lost::remove));

        action.run();

        lost.removeAll(recordsWithACopy());
        return lost;
    }

    /** The leader's disk counts only for the records that it has yet to upload, because it will drop the others. */
    private Set<Message> recordsWithACopy() {
        Set<Message> records = new HashSet<>(log.records(log.firstUntiered, log.end()));
        bucket.uploads.stream().filter(Upload::isIntact).forEach(upload -> records.addAll(upload.records));
        return records;
    }
}
