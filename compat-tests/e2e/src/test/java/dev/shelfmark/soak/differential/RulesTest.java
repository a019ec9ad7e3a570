package dev.shelfmark.soak.differential;

import static dev.shelfmark.soak.differential.Settings.Limits.NONE;
import static dev.shelfmark.soak.differential.Settings.Limits.UNLIMITED;
import static dev.shelfmark.soak.differential.TopicOperations.RECORD_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.soak.differential.Settings.Limits;
import dev.shelfmark.soak.differential.TopicOperations.Delivery;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks without brokers that the differential test's rules allow for timing, and for no more than that. */
final class RulesTest {

    private static final Limits TEN_RECORDS = new Limits(UNLIMITED, 10 * RECORD_BYTES);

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
    void anObjectIsOverdueOnlyIfItHasExpiredAndKafkasManagerHasDeletedItsRecords() {
        Settings limited = new Settings(true, false, TEN_RECORDS, NONE);
        Settings unlimited = new Settings(true, false, NONE, NONE);
        Outcome ours = keeping(0);
        assertThat(Comparison.overdue(limited, 30, ours, keeping(30))).hasSize(2);
        assertThat(Comparison.overdue(limited, 30, ours, keeping(10))).hasSize(1);
        assertThat(Comparison.overdue(unlimited, 30, ours, keeping(30))).isEmpty();
    }

    @Test
    void retentionByTimeMustContinueWhileCopyingIsDisabled() {
        Settings readOnly = new Settings(true, true, new Limits(1, UNLIMITED), NONE);
        assertThat(Comparison.overdue(readOnly, 30, keeping(0), keeping(30))).hasSize(3);
    }

    /** Returns a log of 30 records in objects of ten. */
    private static Outcome keeping(int from) {
        List<StoredSegment> objects = IntStream.iterate(from, start -> start < 30, start -> start + 10)
                .mapToObj(start -> new StoredSegment(start, start + 9L, 0))
                .toList();
        return new Outcome(new BitSet(), from, objects, Math::toIntExact);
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
        return new Step("create", topic -> topic.create(List.of(1), new Settings(true, false, retention, local)));
    }

    private static Step configure(boolean tiered, Limits retention) {
        return new Step("configure", topic -> topic.configure(new Settings(tiered, false, retention, NONE)));
    }

    private static Step produce(int records, int ageDays) {
        return new Step("produce", topic -> topic.produce(0, records, ageDays, Delivery.PLAIN));
    }
}
