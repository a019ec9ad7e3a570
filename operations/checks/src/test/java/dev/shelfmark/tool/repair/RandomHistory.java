package dev.shelfmark.tool.repair;

import static dev.shelfmark.tool.repair.ModelBucket.FILES;

import com.google.common.collect.Lists;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.repair.ModelBucket.Upload;
import dev.shelfmark.tool.repair.ModelCatalogue.Backup;
import dev.shelfmark.tool.repair.ModelLog.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Lets random events happen to a {@link ModelCluster}. Every history has the events of ordinary life: uploads that
 * fail, are repeated or overlap, leader changes, retention, and deletions that stop halfway. On top of these come the
 * troubles that a test asks for. The same seed always gives the same history.
 */
final class RandomHistory {

    enum Trouble {
        UNCLEAN_ELECTIONS,
        LOST_ROWS,
        WRONG_ROWS,
        DAMAGED_OBJECTS,
        TIERING_OFF_AND_ON,
        RESTORED_BACKUPS,
        EMPTIED_DISKS,
        LOCKED_PARTITION
    }

    private final ModelCluster cluster;
    private final ModelLog log;
    private final SplittableRandom random;
    private final List<Trouble> troubles;
    private final List<Backup> backups = new ArrayList<>();

    RandomHistory(ModelCluster cluster, long seed, List<Trouble> troubles) {
        this.cluster = cluster;
        this.log = cluster.log;
        this.random = new SplittableRandom(seed);
        this.troubles = troubles;
        cluster.bucket.hasCustomMetadata = random.nextBoolean();
        cluster.bucket.hasNewManifests = random.nextBoolean();
        log.retentionMs = oneIn(3) ? Duration.ofHours(36).toMillis() : -1;
        log.retentionBytes = oneIn(3) ? 20 * ModelLog.RECORD_BYTES : -1;
        cluster.tell("retention.ms is " + log.retentionMs + ", and retention.bytes is " + log.retentionBytes);
    }

    /** Continues for this many steps, and then has each trouble once more, so that its traces are fresh. */
    void play(int steps) {
        // Much trouble makes 'clean' refuse to run, which would hide its mistakes.
        boolean isCalm = troubles.isEmpty() || oneIn(2);
        for (int step = 0; step < steps; step++) {
            step(!isCalm && oneIn(4) ? () -> cause(oneOf(troubles)) : this::goOnAsUsual);
        }
        troubles.forEach(trouble -> step(() -> cause(trouble)));
    }

    /** The history stands still while tiered storage is paused. */
    private void step(Runnable event) {
        if (!cluster.catalogue.isPaused()) {
            backups.add(cluster.catalogue.backup());
            event.run();
            if (oneIn(2) && log.localStart < log.firstUntiered) {
                cluster.applyLocalRetention();
            }
        }
    }

    private void goOnAsUsual() {
        switch (random.nextInt(10)) {
            case 0 -> {
                cluster.produce(random.nextInt(4));
                cluster.changeLeader();
                cluster.moveLogStartToFirstRow();
            }
            case 1 -> {
                cluster.letADayPass();
                cluster.applyRetention();
                deleteSegments();
            }
            case 2 -> {
                cluster.deleteRecordsBefore(random.nextInt(log.end() / 2 + 1));
                deleteSegments();
            }
            default -> upload();
        }
    }

    private void upload() {
        if (!cluster.isTiered()) {
            cluster.turnTieringOn();
        }
        cluster.produce(random.nextInt(3, 12));
        // Replicas roll their segments at different offsets, so a segment may begin with records that are tiered.
        int first = Math.max(log.localStart, log.firstUntiered - random.nextInt(16));
        int last = log.end() - random.nextInt(1, 3);
        while (oneIn(4)) {
            cluster.failToUpload(first, last, random.nextInt(FILES.size() + 1));
            if (oneIn(4)) {
                return;
            }
        }
        cluster.upload(first, last);
    }

    private void deleteSegments() {
        if (oneIn(3)) {
            cluster.purgeDeletedRows();
        }
        cluster.dueForDeletion().forEach(upload -> cluster.delete(upload, oneIn(4) ? someFiles() : FILES));
    }

    private void cause(Trouble trouble) {
        switch (trouble) {
            case UNCLEAN_ELECTIONS -> electUncleanly();
            case LOST_ROWS -> victim().ifPresent(this::loseRows);
            case WRONG_ROWS -> victim().ifPresent(this::falsifyRow);
            case DAMAGED_OBJECTS -> victim().ifPresent(this::damage);
            case TIERING_OFF_AND_ON -> {
                cluster.turnTieringOff();
                deleteSegments();
                if (oneIn(2)) {
                    upload();
                }
            }
            case RESTORED_BACKUPS ->
                cluster.restore(oneOf(backups), oneIn(2) ? ClusterState.RECOVERING : ClusterState.READY);
            case EMPTIED_DISKS -> {
                cluster.emptyDisks();
                IntStream.range(0, random.nextInt(4)).forEach(unused -> upload());
            }
            case LOCKED_PARTITION -> cluster.lock();
        }
    }

    /** Prefers the two newest segments, so that several troubles often hit the same records. */
    private Optional<Upload> victim() {
        List<Upload> newestFirst = Lists.reverse(cluster.uploadsWhoseRow(SegmentRecord::finished));
        List<Upload> choices = oneIn(4)
                ? cluster.bucket.stored()
                : newestFirst.stream().limit(2).toList();
        return choices.isEmpty() ? Optional.empty() : Optional.of(oneOf(choices));
    }

    /** The winner may soon fail too, and be replaced by its own follower or by a follower of the first leader. */
    private void electUncleanly() {
        upload();
        List<Message> first = log.records(0, log.end());
        electFollowerOf(first, random.nextInt(2, 9));
        if (!oneIn(4)) {
            upload();
            electFollowerOf(oneIn(3) ? log.records(0, log.end()) : first, random.nextInt(2, 4));
        }
    }

    private void electFollowerOf(List<Message> leader, int lag) {
        cluster.elect(leader.subList(0, Math.max(log.start, leader.size() - lag)));
    }

    /** Either one row is lost, or all rows up to it, as when Kafka's metadata topic had a limited retention. */
    private void loseRows(Upload victim) {
        cluster.loseRow(victim);
        if (oneIn(4)) {
            cluster.uploadsWhoseRow(row -> row.startOffset() <= victim.segment.startOffset())
                    .forEach(cluster::loseRow);
            cluster.changeLeader();
            cluster.moveLogStartToFirstRow();
        }
    }

    private void falsifyRow(Upload victim) {
        if (oneIn(2)) {
            cluster.falsifyState(victim, oneOf(List.of(SegmentState.values())));
        } else {
            cluster.falsifyEndOffset(victim, victim.segment.startOffset() + random.nextInt(20));
        }
    }

    private void damage(Upload victim) {
        if (oneIn(2)) {
            cluster.truncateObject(victim, oneOf(FILES));
        } else {
            cluster.loseObjects(victim, someFiles());
        }
    }

    private List<String> someFiles() {
        return FILES.stream().filter(file -> oneIn(2)).toList();
    }

    private boolean oneIn(int times) {
        return random.nextInt(times) == 0;
    }

    private <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
