package dev.shelfmark.tool.repair;

import com.google.common.collect.Sets;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.check.CheckSession;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.TopicExistence;
import dev.shelfmark.tool.check.snapshot.Topics;
import dev.shelfmark.tool.support.log.Gap;
import dev.shelfmark.tool.support.log.GivenUpGaps;
import dev.shelfmark.tool.support.log.LeaderLog;
import dev.shelfmark.tool.support.log.LeaderLog.Membership;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The last step of a repair, which brings the catalogue's {@link GivenUpGaps} up to date. If the command is killed before
 * this step, a new gap stays a loss until the command is run again.
 */
final class GapRecords {

    private final CheckSession session;
    private final ConsistencyChecker checker;
    private final RepairExecutor executor;

    GapRecords(CheckSession session, ConsistencyChecker checker) {
        this.session = session;
        this.checker = checker;
        this.executor = new RepairExecutor(session.store().store(), checker::requireRunning);
    }

    /**
     * Ends the records that are out of date, and records the gaps that this run has given up.
     *
     * @return whether all of those gaps are now on record
     */
    boolean update(List<Gap> givenUp) {
        Set<PartitionKey> withRecords = Sets.union(checker.partitionsWithGivenUpGaps(), ofDeletedTopics());
        if (!withRecords.isEmpty()) {
            checker.reloadTopics();
            checker.readEach(withRecords, this::endOutdated);
        }
        boolean isComplete = true;
        for (Gap gap : givenUp) {
            // Records on the leader's disk are not lost yet.
            if (gap.position() != Gap.Position.ON_DISK) {
                isComplete &= add(gap);
            }
        }
        return isComplete;
    }

    /** The checks skip a topic that Kafka has deleted completely, so they have not seen which of those have a record. */
    private Set<PartitionKey> ofDeletedTopics() {
        Topics topics = checker.topics();
        return topics.selected().stream()
                .filter(topics::isDeletedCompletely)
                .filter(key -> !recorded(key).isEmpty())
                .collect(Collectors.toSet());
    }

    private void endOutdated(PartitionSnapshot snapshot) {
        for (SegmentRecord row : snapshot.rows().givenUp().toEnd(gap -> hasLeftLog(gap, snapshot), checker.now())) {
            executor.putGapRow(snapshot.key(), snapshot.topic().name(), row);
            if (!row.isGivenUpGap()) {
                session.print("ended the record of the given-up offsets " + row.startOffset() + " to " + row.endOffset()
                        + " of " + snapshot.partition().topicPartition() + ", because "
                        + (hasLeftLog(row, snapshot)
                                ? "they have left the log"
                                : "a segment holds their records again"));
            }
        }
    }

    private static boolean hasLeftLog(SegmentRecord gap, PartitionSnapshot snapshot) {
        if (snapshot.topic().existence() == TopicExistence.DELETED || snapshot.isTieringOff()) {
            return true;
        }
        LeaderLog log = snapshot.log();
        return log != null && Set.of(Membership.EXPIRED, Membership.ABANDONED).contains(log.membershipOf(gap));
    }

    /** Returns false if the leader lacks some of the gap's epochs, without which a record could excuse another log's loss. */
    private boolean add(Gap gap) {
        PartitionKey key = KafkaMapping.key(checker.clusterId(), gap.partition());
        recorded(key)
                .toGiveUp(gap, checker.now())
                .forEach(row -> executor.putGapRow(key, gap.partition().topic(), row));
        if (recorded(key).includes(gap)) {
            return true;
        }
        session.progress()
                .warning("offsets " + gap.start() + " to " + gap.last() + " of "
                        + gap.partition().topicPartition()
                        + " still count as a loss, because no leader has told their epochs. Replace a late replica if there is one"
                        + " (docs/guides/late-replicas.md), and then run 'shelfmark repair --retire "
                        + gap.partition().topic() + "'");
        return false;
    }

    private GivenUpGaps recorded(PartitionKey key) {
        checker.requireRunning();
        return GivenUpGaps.read(session.listing(), key);
    }
}
