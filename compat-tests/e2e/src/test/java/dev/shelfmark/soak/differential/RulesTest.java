package dev.shelfmark.soak.differential;

import static dev.shelfmark.soak.differential.Settings.Limits.NONE;
import static dev.shelfmark.soak.differential.Settings.Limits.UNLIMITED;
import static dev.shelfmark.soak.differential.TopicOperations.RECORD_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.soak.differential.Settings.Limits;
import dev.shelfmark.soak.differential.TopicOperations.Delivery;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks without brokers that the differential test's rules allow for timing, and for no more than that. */
final class RulesTest {

    private static final Limits TEN_RECORDS = new Limits(UNLIMITED, 10 * RECORD_BYTES);
    private static final Settings PLAIN = Settings.keepingLocally(NONE);

    @Test
    void aSeedAlwaysGivesTheSameHistories() {
        assertThat(histories(7)).isEqualTo(histories(7)).isNotEqualTo(histories(8));
    }

    @Test
    void timeAndSizeEndTheProtectionOfTheOldestRecords() {
        assertThat(firstProtected(List.of(create(NONE, NONE), produce(30, 9)))).isZero();
        assertThat(firstProtected(List.of(create(TEN_RECORDS, NONE), produce(30, 9))))
                .isEqualTo(20);
        assertThat(firstProtected(List.of(create(new Limits(8, UNLIMITED), NONE), produce(30, 9), produce(5, 8))))
                .isEqualTo(30);
    }

    @Test
    void aReplacedLimitAppliesUntilTheEndOfItsRound() {
        List<Step> first = List.of(create(TEN_RECORDS, NONE), configure(true, NONE), produce(30, 9));
        assertThat(firstProtected(first, List.of(produce(30, 9)))).isEqualTo(20);
    }

    @Test
    void recordsOnDiskStayProtectedWhenTieringIsTurnedOffAndOn() {
        List<Step> offAndOn = List.of(configure(false, NONE), configure(true, NONE));
        assertThat(firstProtected(List.of(create(NONE, NONE), produce(30, 9)), offAndOn))
                .isZero();
        assertThat(firstProtected(List.of(create(NONE, TEN_RECORDS), produce(30, 9)), offAndOn))
                .isEqualTo(20);
    }

    @Test
    void anUncleanElectionEndsTheProtectionOnlyIfTheOldLeaderMayHaveDroppedEveryEarlierRecord() {
        List<Step> first = List.of(create(NONE, TEN_RECORDS), produce(30, 9));
        assertThat(firstProtected(first, List.of(produceDoomed(9)))).isZero();
        assertThat(firstProtected(first, List.of(produceDoomed(10)))).isEqualTo(30);
    }

    @Test
    void anObjectIsOverdueOnlyIfItHasExpiredAndKafkasManagerHasDeletedItsRecords() {
        Settings limited = PLAIN.withRetention(TEN_RECORDS);
        Outcome ours = keeping(0);
        assertThat(Comparison.overdue(limited, 30, ours, keeping(30))).hasSize(2);
        assertThat(Comparison.overdue(limited, 30, ours, keeping(10))).hasSize(1);
        assertThat(Comparison.overdue(PLAIN, 30, ours, keeping(30))).isEmpty();
    }

    @Test
    void retentionMustContinueWhileCopyingIsDisabled() {
        Settings readOnly = PLAIN.withCopyDisabled(true).withRetention(new Limits(1, 1 << 30));
        assertThat(Comparison.overdue(readOnly, 30, keeping(0), keeping(30))).hasSize(3);
    }

    @Test
    void expiredRecordsMustLeaveTheLogEvenIfNeitherManagerCanDeleteTheirObjects() {
        Settings limited = PLAIN.withRetention(TEN_RECORDS);
        Outcome cutOff = new Outcome(new BitSet(), 30, 30, objects("new", 0, 30), Set.of(), Math::toIntExact);
        assertThat(Comparison.stillReadable(limited, 30, keeping(0), cutOff)).hasSize(2);
        assertThat(Comparison.stillReadable(limited, 30, cutOff, cutOff)).isEmpty();
        assertThat(Comparison.stillReadable(limited, 30, keeping(0), keeping(0)))
                .isEmpty();
        assertThat(Comparison.stillReadable(PLAIN, 30, keeping(0), cutOff)).isEmpty();
    }

    @Test
    void uploadsStallOnlyIfMoreThanTheActiveSegmentWaitsAndKafkasManagerHasUploadedIt() {
        Outcome upToDate = storing(objects("new", 0, 40));
        assertThat(Comparison.stalls(PLAIN, 42, keeping(0), upToDate)).isTrue();
        assertThat(Comparison.stalls(PLAIN, 42, upToDate, upToDate)).isFalse();
        assertThat(Comparison.stalls(PLAIN, 42, keeping(0), keeping(0))).isFalse();
        assertThat(Comparison.stalls(PLAIN.withCopyDisabled(true), 42, keeping(0), upToDate))
                .isFalse();
    }

    @Test
    void anObjectIsReplacedOnlyOnceAllItsOffsetsHaveBeenUploadedAgain() {
        Outcome both = storing(objects("old", 0, 40), objects("new", 0, 30));
        Outcome onlyNew = storing(objects("new", 0, 30));
        assertThat(both.replaced()).isEqualTo(objects("old", 0, 30));
        assertThat(Comparison.keepsReplaced(PLAIN, both, onlyNew)).isTrue();
        assertThat(Comparison.keepsReplaced(PLAIN, both, both)).isFalse();
        assertThat(Comparison.keepsReplaced(PLAIN, storing(objects("old", 0, 40)), onlyNew))
                .isFalse();
    }

    @Test
    void aGapIsAnOffsetThatIsNeitherInAnObjectNorOnDisk() {
        assertThat(storing(objects("new", 0, 30)).hasGap()).isFalse();
        assertThat(storing(objects("new", 0, 10), objects("new", 20, 30)).hasGap())
                .isTrue();
    }

    /** Returns a log of 30 records in objects of ten. */
    private static Outcome keeping(int from) {
        return new Outcome(new BitSet(), from, 30, objects("new", from, 30), Set.of(), Math::toIntExact);
    }

    private static Outcome storing(List<StoredSegment> objects) {
        return storing(objects, List.of());
    }

    /** Returns a log that is on disk from offset 30, and whose objects named "old" should have been deleted. */
    private static Outcome storing(List<StoredSegment> some, List<StoredSegment> more) {
        List<StoredSegment> objects =
                Stream.concat(some.stream(), more.stream()).toList();
        return new Outcome(new BitSet(), 0, 30, objects, Set.of("old"), Math::toIntExact);
    }

    private static List<StoredSegment> objects(String manifest, int from, int below) {
        return IntStream.iterate(from, start -> start < below, start -> start + 10)
                .mapToObj(start -> new StoredSegment(manifest, start, start + 9L, 0))
                .toList();
    }

    private static List<String> histories(long seed) {
        Script script = Script.generate(seed, 8, 96);
        return IntStream.range(0, 8).mapToObj(script::history).toList();
    }

    private static int firstProtected(List<Step> round) {
        return firstProtected(round, List.of());
    }

    private static int firstProtected(List<Step> first, List<Step> second) {
        Script script = new Script(Stream.of(first, second)
                .map(steps -> new Script.Round(List.of(steps), List.of()))
                .toList());
        return TopicModel.of(script, 0).incarnations().get(0).partitions.get(0).firstProtected();
    }

    private static Step create(Limits retention, Limits local) {
        return new Step(
                "create",
                topic -> topic.create(List.of(1), PLAIN.withRetention(retention).withLocal(local)));
    }

    private static Step configure(boolean tiered, Limits retention) {
        return new Step(
                "configure", topic -> topic.configure(PLAIN.withTiered(tiered).withRetention(retention)));
    }

    private static Step produceDoomed(int records) {
        return new Step("produce doomed records", topic -> topic.produceDoomed(0, records, 1));
    }

    private static Step produce(int records, int ageDays) {
        return new Step("produce", topic -> topic.produce(0, records, ageDays, Delivery.PLAIN));
    }
}
