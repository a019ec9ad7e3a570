package dev.shelfmark.tool.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.StoreException;
import dev.shelfmark.tool.support.kafka.ReadProbe;
import dev.shelfmark.tool.support.kafka.ReadProbe.Result;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** When leaders are asked to read a tiered record, and what is made of their answers. */
final class ProbesTest extends WatchedTopic {

    private final List<ReadProbe> probes = shell.brokers.probes;

    ProbesTest(@TempDir Path directory) throws IOException {
        super(directory);
        partition.tier(2);
        new Partition("payments", 0, 3).tier(2);
    }

    private void ordersAnswers(Result result) {
        shell.brokers.probeResults = asked -> asked.topic().equals(TOPIC) ? result : Result.READ;
    }

    private void minutes(int count) {
        for (int i = 0; i < count; i++) {
            pass(Duration.ofSeconds(57));
            seconds(3);
        }
    }

    @ParameterizedTest
    @EnumSource
    void anUnreadableTopicIsNamedOnceItsFailureIsConfirmed(Manager manager) {
        ordersAnswers(Result.FAILED);
        watch(manager, "");
        minutes(1);
        assertThat(findings()).isEmpty();
        assertThat(gauge("topic_readable", TOPIC)).isEmpty();

        minutes(3);
        assertThat(findings()).containsExactly("UNREADABLE_TOPIC orders");
        assertThat(gauge("topic_readable", TOPIC)).contains(0.0);
        assertThat(gauge("topic_readable", "payments")).contains(1.0);

        ordersAnswers(Result.READ);
        minutes(6);
        assertThat(findings()).isEmpty();
        assertThat(gauge("topic_readable", TOPIC)).contains(1.0);
    }

    /** Gives the topic 2,000 tiered records, a second apart, and then one on the disk after a pause. */
    private void dateRecords(Duration pause) {
        partition.tier(18);
        long endMs = partition.newestMs - pause.toMillis();
        TreeSet<Long> dates = new TreeSet<>();
        LongStream.rangeClosed(1, 2_000).forEach(age -> dates.add(endMs - age * 1_000));
        shell.brokers.timestamps.put(partition.id.topicPartition(), dates);
    }

    @ParameterizedTest
    @CsvSource({"PT0S, true", "P30D, true", "P30D, false"})
    void probesFindALossInTheMiddleAndStayThereUntilItHasExpired(Duration pause, boolean kafka4) {
        shell.brokers.kafka4 = kafka4;
        dateRecords(pause);
        shell.brokers.lostOffsets = offset -> offset >= 200 && offset < 1_800;
        watch(Manager.SHELFMARK, " --topic orders --probe");
        for (int round = 0; round < 300 && findings().isEmpty(); round++) {
            rounds(1);
        }
        rounds(3);
        assertThat(findings()).containsExactly("UNREADABLE_TOPIC orders");
        assertThat(probes.stream().dropWhile(probe -> !probe.isError()).distinct())
                .hasSize(1);

        partition.startAt(1_800);
        rounds(1);
        assertThat(findings()).isEmpty();
    }

    @Test
    void probesMoveOnAndKeepTheFirstRecordsAgeAlthoughRetentionDeletesInEveryRound() {
        dateRecords(Duration.ZERO);
        watch(Manager.SHELFMARK, " --topic orders");
        for (int round = 1; round <= 30; round++) {
            partition.startAt(round);
            rounds(1);
        }

        assertThat(probes).hasSize(31).anyMatch(probe -> probe.offset() > 1_500);
        assertThat(probes)
                .filteredOn(probe -> probe.sinceMs() == ReadProbe.FIRST)
                .hasSizeGreaterThan(15);
    }

    @Test
    void aTopicWithoutTimestampsIsLeftAloneOnceASecondProbeAgrees() {
        new Partition(TOPIC, 0, 3).tier(1);
        ordersAnswers(Result.NOT_FOUND);
        watch(Manager.SHELFMARK, " --topic orders");
        rounds(12);

        assertThat(probes).hasSize(2);
        assertThat(log()).containsOnlyOnce("no timestamps");
        assertThat(findings()).isEmpty();
        assertThat(gauge("topic_readable", TOPIC)).isEmpty();
        assertThat(once(Manager.SHELFMARK, "check").notes())
                .anyMatch(note -> note.contains("no timestamps") && note.contains("troubleshooting.md"));
    }

    @Test
    void theEndOfAFindingGivesOnlyItsOwnTopicTwoMoreProbes() {
        partition.delete(0);
        shell.brokers.probeResults = unused -> Result.NOT_FOUND;
        // The plugin would take consumers past the deleted segment, so there would be no finding.
        watch(Manager.KAFKA, "");
        rounds(6);
        assertThat(findings()).containsExactly("UNREADABLE_TOPIC orders");
        probes.clear();

        partition.startAt(100);
        rounds(6);

        assertThat(probes).extracting(probe -> probe.partition().topic()).containsExactly(TOPIC, TOPIC);
    }

    @Test
    void aLeaderMayTakeTenMinutesToGetReady() {
        ordersAnswers(Result.NOT_READY);
        watch(Manager.SHELFMARK, "");
        minutes(9);
        assertThat(findings()).isEmpty();

        minutes(4);
        assertThat(findings()).containsExactly("UNREADABLE_TOPIC orders");
    }

    @Test
    void anOldErrorDoesNotShortenTheTimeToGetReady() {
        ordersAnswers(Result.FAILED);
        watch(Manager.SHELFMARK, "");
        seconds(3);
        ordersAnswers(Result.NOTHING_TO_READ);
        minutes(15);

        ordersAnswers(Result.NOT_READY);
        minutes(8);
        assertThat(findings()).isEmpty();

        minutes(6);
        assertThat(gauge("topic_readable", TOPIC)).contains(0.0);
        ordersAnswers(Result.NOTHING_TO_READ);
        minutes(12);
        assertThat(gauge("topic_readable", TOPIC)).isEmpty();
    }

    @Test
    void errorsAreConfirmedAlthoughEachProbeWaitsLongForItsTurn() {
        ReadProbe failed = ReadProbe.of(partition.id.topicPartition(), ReadProbe.FIRST, 3, Result.FAILED);
        TopicReads reads = TopicReads.NOT_PROBED;
        for (int i = 0; i < 3; i++) {
            reads = reads.after(failed, shell.now.plus(Duration.ofHours(i)), Duration.ofMinutes(10));
        }
        assertThat(reads.confirmed()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"true, 5", "false, 60"})
    void aSingleTimeoutOnlyPausesTheProbes(boolean kafka4, int pause) {
        shell.brokers.kafka4 = kafka4;
        ordersAnswers(Result.TIMED_OUT);
        watch(Manager.SHELFMARK, " --probe");
        seconds(3);
        probes.clear();
        ordersAnswers(Result.READ);
        minutes(pause - 1);
        assertThat(findings()).isEmpty();
        assertThat(probes).isEmpty();
        assertThat(isProbing()).isFalse();

        minutes(2);
        assertThat(isProbing()).isTrue();
        assertThat(gauge("topic_readable", TOPIC)).contains(1.0);
    }

    @Test
    void anErrorConfirmsATimeoutSoThatTheTwoCannotAlternateUnreported() {
        AtomicInteger asked = new AtomicInteger();
        shell.brokers.probeResults = unused -> asked.getAndIncrement() % 2 == 0 ? Result.TIMED_OUT : Result.FAILED;
        watch(Manager.SHELFMARK, " --topic orders");
        minutes(8);

        assertThat(findings()).containsExactly("UNREADABLE_TOPIC orders");
    }

    @Test
    void aBucketThatKeepsHangingGetsTwoProbesInAnHour() {
        shell.brokers.probeResults = unused -> Result.TIMED_OUT;
        watch(Manager.SHELFMARK, "");
        minutes(6);
        assertThat(findings()).hasSize(1);

        minutes(54);
        assertThat(probes).hasSize(2);
    }

    @Test
    void aBrokerThatTimesOutTwiceIsLeftAloneForAnHour() {
        new Partition("elsewhere", 0, 4).tier(2);
        watch(Manager.SHELFMARK, "");
        minutes(1);
        ordersAnswers(Result.TIMED_OUT);
        minutes(11);
        assertThat(findings()).containsExactly("READ_TIMEOUT orders");

        probes.clear();
        ordersAnswers(Result.READ);
        minutes(55);
        assertThat(probes).extracting(ReadProbe::leader).containsOnly(4);
        assertThat(findings()).containsExactly("READ_TIMEOUT orders");
        assertThat(gauge("topic_readable", "payments")).as("too old").isEmpty();

        minutes(6);
        assertThat(findings()).isEmpty();
        assertThat(gauge("topic_readable", "payments")).contains(1.0);
    }

    @Test
    void everyLeaderGetsItsTurnInEachIntervalAndEveryPartitionOverTime() {
        for (int number = 0; number < 4; number++) {
            new Partition(TOPIC, number, 3).tier(1);
        }
        new Partition(TOPIC, 4, 4).tier(1);
        watch(Manager.SHELFMARK, "");
        assertThat(probes).as("one a second").hasSize(1);

        seconds(20);
        assertThat(probes).extracting(ReadProbe::leader).contains(3, 4).hasSizeBetween(2, 3);

        minutes(40);
        assertThat(probes.stream().map(ReadProbe::partition).distinct()).hasSize(7);
        assertThat(probes).hasSizeLessThanOrEqualTo(3 * 9);
    }

    @Test
    void probesGoOnWhileTheDatabaseIsDown() {
        shell.fail(new StoreException.Unavailable("the database went away", null));
        watch(Manager.SHELFMARK, "");
        seconds(2);

        assertThat(gauge("monitor_success", "round")).contains(0.0);
        assertThat(gauge("topic_readable", TOPIC)).contains(1.0);
    }

    @Test
    void theAgeOfTheFirstRecordComesFromTheProbe() {
        long firstMs = shell.now.minus(Duration.ofDays(95)).toEpochMilli();
        shell.brokers.timestamps.put(partition.id.topicPartition(), new TreeSet<>(Set.of(firstMs)));
        watch(Manager.SHELFMARK, "");
        seconds(2);

        assertThat(gauge("topic_first_record_age_seconds", TOPIC)).contains(95 * 86_400.0);
    }

    @Test
    void aSingleRunProbesOnePartitionOfEachTopicAndRepeatsAFailure() {
        new Partition(TOPIC, 0, 3).tier(1);
        ordersAnswers(Result.FAILED);

        assertThat(kindsOf(Manager.KAFKA, "check")).containsExactly("UNREADABLE_TOPIC");
        assertThat(probes)
                .extracting(probe -> probe.partition().topic())
                .containsExactly(TOPIC, "payments", TOPIC, TOPIC);
        assertThat(kindsOf(Manager.SHELFMARK, "explain orders")).containsExactly("UNREADABLE_TOPIC");
    }

    @Test
    void aBusyLeaderIsNoUnreadableTopic() {
        AtomicInteger asked = new AtomicInteger();
        shell.brokers.probeResults = unused -> asked.getAndIncrement() == 0 ? Result.FAILED : Result.READ;

        assertThat(kindsOf(Manager.SHELFMARK, "check")).isEmpty();
        assertThat(probes).hasSize(3);
    }

    @Test
    void aSingleRunSparesABrokerAfterATimeout() {
        ordersAnswers(Result.TIMED_OUT);

        assertThat(kindsOf(Manager.SHELFMARK, "check")).containsExactly("READ_TIMEOUT");
        assertThat(probes).hasSize(1);
    }

    @Test
    void probingIsOffByDefaultWhereItCouldHurtOrSurprise() {
        for (String command : List.of("assess", "check --quick", "check --no-probe", "explain orders --no-probe")) {
            once(Manager.KAFKA, command);
        }
        shell.brokers.kafka4 = false;
        assertThat(once(Manager.KAFKA, "check").notes()).anyMatch(note -> note.contains("Add --probe"));
        assertThat(once(Manager.KAFKA, "explain orders").notes()).anyMatch(note -> note.contains("Add --probe"));
        watch(Manager.KAFKA, "");
        assertThat(probes).isEmpty();

        once(Manager.KAFKA, "check --probe");
        once(Manager.KAFKA, "assess --probe");
        assertThat(probes).hasSize(4);
    }
}
