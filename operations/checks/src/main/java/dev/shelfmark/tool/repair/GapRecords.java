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

    /** Ends the records that are out of date, and records the gaps that this run has given up. */
    void update(List<Gap> givenUp) {
        Set<PartitionKey> withRecords = Sets.union(checker.partitionsWithGivenUpGaps(), ofDeletedTopics());
        if (!withRecords.isEmpty()) {
            checker.reloadTopics();
            checker.readEach(withRecords, this::endOutdated);
        }
        // Records on the leader's disk are not lost yet.
        givenUp.stream().filter(gap -> gap.position() != Gap.Position.ON_DISK).forEach(this::add);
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

    /**
     * Only offsets with a known epoch are recorded, because others could excuse the loss of another log. That is no reason
     * to fail the repair, since a leader also lacks the epochs of expired offsets after a crash has set its log start back.
     */
    private void add(Gap gap) {
        PartitionKey key = KafkaMapping.key(checker.clusterId(), gap.partition());
        String topic = gap.partition().topic();
        recorded(key).toGiveUp(gap, checker.now()).forEach(row -> executor.putGapRow(key, topic, row));
        if (!recorded(key).includes(gap)) {
            session.progress()
                    .warning("offsets " + gap.start() + " to " + gap.last() + " of "
                            + gap.partition().topicPartition()
                            + " are not on record as given up, because their leader does not know their epochs. If 'shelfmark check' still"
                            + " reports the gap once another replica leads, run 'shelfmark repair --retire " + topic
                            + "'");
        }
    }

    private GivenUpGaps recorded(PartitionKey key) {
        checker.requireRunning();
        return GivenUpGaps.read(session.listing(), key);
    }
}
