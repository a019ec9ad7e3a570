package dev.shelfmark.soak.differential;

import static dev.shelfmark.soak.differential.TopicOperations.RECORDS_PER_SEGMENT;

import dev.shelfmark.soak.differential.Settings.Limits;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;

/**
 * Compares what the two clusters have left of one topic. Shelfmark must serve every protected record that Kafka's default
 * serves, and must keep uploading, deleting and serving consumers wherever Kafka's default does. So the default's own
 * mistakes, in either direction, are neither demanded nor held against Shelfmark.
 */
final class Comparison {

    /** How many objects a new leader may replace without any deletion, because its segments have other boundaries. */
    private static final int REPEATED_BY_A_NEW_LEADER = 2;

    private final TopicModel model;
    private final LiveTopic ours;
    private final LiveTopic theirs;
    private final List<String> differences = new ArrayList<>();
    private Tally tally = Tally.NONE;

    /**
     * Shows how much a run has put to the test.
     *
     * @param protectedRecords the committed records that the settings protect
     * @param lostByUs how many of those Shelfmark's cluster does not serve
     * @param lostByDefault how many of those the cluster with Kafka's own manager does not serve
     */
    record Tally(int protectedRecords, int lostByUs, int lostByDefault) {
        static final Tally NONE = new Tally(0, 0, 0);

        Tally plus(Tally other) {
            return new Tally(
                    protectedRecords + other.protectedRecords,
                    lostByUs + other.lostByUs,
                    lostByDefault + other.lostByDefault);
        }
    }

    /** Reads the topic in both clusters. */
    Comparison(TopicModel model, LiveTopic ours, LiveTopic theirs) {
        this.model = model;
        this.ours = ours;
        this.theirs = theirs;
        int last = model.incarnations().size() - 1;
        for (int incarnation = 0; incarnation <= last; incarnation++) {
            int partitions = model.incarnations().get(incarnation).partitions.size();
            for (int partition = 0; partition < partitions; partition++) {
                if (incarnation == last) {
                    compareLog(model.incarnations().get(last), partition);
                }
                if ((incarnation < last || !model.settings().tiered()) && !model.mayHaveLockedObjects()) {
                    compareFullDeletion(incarnation, partition);
                }
            }
        }
    }

    List<String> differences() {
        return differences;
    }

    Tally tally() {
        return tally;
    }

    private void compareLog(TopicModel.Incarnation topic, int partition) {
        TopicModel.Partition written = topic.partitions.get(partition);
        int firstProtected = written.firstProtected();
        Outcome our = Outcome.of(ours, partition, firstProtected);
        Outcome their = Outcome.of(theirs, partition, firstProtected);
        LivePartition log = ours.partition(partition);
        BitSet expected = new BitSet();
        expected.set(firstProtected, log.records());
        expected.andNot(log.aborted());
        expected.andNot(written.doubtful());
        expected.andNot(log.excused());
        BitSet lostByUs = without(expected, our.served());
        BitSet lostByDefault = without(expected, their.served());
        tally = tally.plus(new Tally(expected.cardinality(), lostByUs.cardinality(), lostByDefault.cardinality()));

        String outcomes = "\n    Shelfmark: " + our + "\n    default:   " + their;
        BitSet lost = without(lostByUs, lostByDefault);
        // Kafka's own manager loses these records, but a migration must save them.
        lost.or(lostByUs.get(0, written.inheritedBelow()));
        if (!lost.isEmpty()) {
            differences.add(log.id() + " has LOST the records " + Outcome.ranges(lost) + outcomes);
        } else if (!lostByUs.isEmpty()) {
            System.out.println("Both clusters have lost records of " + log.id() + outcomes);
        }
        BitSet aborted = without(our.served(), their.served());
        aborted.and(without(log.aborted(), written.doubtful()));
        if (!aborted.isEmpty() && !written.mayForgetTransactions()) {
            differences.add(log.id() + " serves the ABORTED records " + Outcome.ranges(aborted) + outcomes);
        }
        if (stalls(model.settings(), log.records(), our, their)) {
            differences.add(log.id() + " STALLS: its uploads end before record " + our.firstWaiting() + outcomes);
        }
        compareExpiry(topic, log, our, their, outcomes);
        // A known difference: if turning tiering off and on has left a gap, consumers do not get past it by themselves.
        if (topic.fullDeletions == 0 || !our.hasGap()) {
            written.brokers().stream()
                    .filter(broker -> !log.reachesEnd(broker)
                            && theirs.partition(partition).reachesEnd(broker))
                    .forEach(broker -> differences.add(
                            log.id() + " has a consumer STUCK in the rack of broker " + broker + outcomes));
        }
    }

    private void compareExpiry(
            TopicModel.Incarnation topic, LivePartition log, Outcome our, Outcome their, String outcomes) {
        Settings settings = model.settings();
        // While copying is disabled, a segment that is partly on disk may wait for its local copy.
        int allowed = topic.fullDeletions + (settings.copyDisabled() ? 1 : 0);
        List<StoredSegment> readable = stillReadable(settings, log.records(), our, their);
        if (readable.size() > allowed) {
            differences.add(log.id() + " still SERVES " + describe(readable, "expired") + outcomes);
        }
        if (model.mayHaveLockedObjects()) {
            return;
        }
        List<StoredSegment> overdue = overdue(settings, log.records(), our, their);
        if (overdue.size() > allowed) {
            differences.add(log.id() + " KEEPS " + describe(overdue, "expired") + outcomes);
        }
        // Kafka 3.9 never finishes an interrupted deletion before the objects expire, and timing decides who is
        // interrupted.
        boolean mayStay = topic.interrupted && ours.kafka().isBefore("4.0");
        if (!mayStay && keepsReplaced(settings, our, their)) {
            differences.add(log.id() + " KEEPS " + describe(our.replaced(), "replaced") + outcomes);
        }
    }

    private static String describe(List<StoredSegment> objects, String adjective) {
        return objects.size() + " " + adjective + " objects, from " + objects.get(0) + " to "
                + objects.get(objects.size() - 1);
    }

    /** Returns whether more than the active segment is waiting for its upload, although it is not with Kafka's own manager. */
    static boolean stalls(Settings settings, int records, Outcome our, Outcome their) {
        return settings.copies()
                && records - our.firstWaiting() > RECORDS_PER_SEGMENT
                && records - their.firstWaiting() <= RECORDS_PER_SEGMENT;
    }

    /** Returns whether old objects stay beside their new copies, although they do not with Kafka's own manager. */
    static boolean keepsReplaced(Settings settings, Outcome our, Outcome their) {
        return settings.tiered()
                && our.replaced().size() > REPEATED_BY_A_NEW_LEADER
                && their.replaced().size() <= REPEATED_BY_A_NEW_LEADER;
    }

    /** Returns our expired objects whose records are gone from the default's log and storage. */
    static List<StoredSegment> overdue(Settings settings, int records, Outcome our, Outcome their) {
        return expired(settings, records, our)
                .filter(object -> our.recordsThrough(object) <= their.firstKept())
                .toList();
    }

    /**
     * Returns our expired objects that are still part of the log, although the default's log starts after them. A log with
     * a gap is smaller than its offsets suggest, so we cannot tell what has expired there.
     */
    static List<StoredSegment> stillReadable(Settings settings, int records, Outcome our, Outcome their) {
        return expired(settings, records, our)
                .filter(object -> !our.hasGap() && object.endOffset() >= our.logStartOffset())
                .filter(object -> our.recordsThrough(object) <= their.firstInLog())
                .toList();
    }

    /**
     * Returns our objects that should be gone. Like Kafka's retention, the search ends at the first object that has not expired,
     * for example because a transaction's marker in it has a recent timestamp.
     */
    private static Stream<StoredSegment> expired(Settings settings, int records, Outcome our) {
        if (!settings.tiered()) {
            return Stream.empty();
        }
        Limits limits = settings.retention();
        long now = System.currentTimeMillis();
        return our.objects().stream()
                .takeWhile(object -> object.endOffset() < our.logStartOffset()
                        || now - object.maxTimestampMs() > limits.millis()
                        || (records - our.recordsThrough(object)) * TopicOperations.RECORD_BYTES >= limits.bytes());
    }

    /** Each deletion of all objects may miss the one upload that was under way. */
    private void compareFullDeletion(int incarnation, int partition) {
        TopicModel.Incarnation topic = model.incarnations().get(incarnation);
        List<StoredSegment> left = StoredSegment.in(ours.objects(incarnation, partition));
        if (!topic.interrupted
                && left.size() > topic.fullDeletions
                && StoredSegment.in(theirs.objects(incarnation, partition)).size() <= topic.fullDeletions) {
            differences.add("partition " + partition + " of the topic's creation number " + (incarnation + 1)
                    + " KEEPS " + left.size() + " objects after the topic was deleted or its tiering turned off");
        }
    }

    private static BitSet without(BitSet these, BitSet those) {
        BitSet rest = (BitSet) these.clone();
        rest.andNot(those);
        return rest;
    }
}
