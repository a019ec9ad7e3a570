package dev.shelfmark.plugin.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** When retention and uploads wait for the controller. All times are seconds on a fake clock. */
@Isolated
final class ControllerContactTest {

    private static final double SAMPLE = 0.5;
    private static final double NEVER = Double.MAX_VALUE;
    private static final int HOUR = 3_600;

    private enum Work {
        RETENTION,
        UPLOADS
    }

    private enum Heartbeats {
        ANSWERED,
        UNANSWERED,
        HIDDEN
    }

    private final PrintStream standardError = System.err;
    private final ByteArrayOutputStream log = new ByteArrayOutputStream();
    private long nanos;
    private long offset;
    private boolean isHidden;
    private Heartbeats heartbeats = Heartbeats.UNANSWERED;
    private boolean isStopping;
    private boolean hasTasks = true;
    private final List<String> refusedCalls = new ArrayList<>();
    private final ControllerContact contact =
            new ControllerContact("watched", true, this::metrics, refusedCalls::add, () -> nanos);

    @BeforeEach
    void captureLog() {
        System.setErr(new PrintStream(log, true, UTF_8));
    }

    @AfterEach
    void restoreLog() {
        System.setErr(standardError);
    }

    private List<String> lines() {
        return log.toString(UTF_8)
                .lines()
                .filter(line -> line.contains("Cluster watched:"))
                .toList();
    }

    /** Lets time pass with a record at each interval, and returns the work that had to wait at any moment. */
    private Set<Work> run(double seconds, double interval) {
        Set<Work> waited = EnumSet.noneOf(Work.class);
        for (int sample = 1; sample * SAMPLE <= seconds; sample++) {
            nanos += (long) (SAMPLE * 1e9);
            offset += (sample * SAMPLE) % interval == 0 ? 1 : 0;
            contact.sample();
            if (hasTasks) {
                waited.addAll(waiting());
            }
        }
        return waited;
    }

    private ControllerMetrics metrics() {
        return new ControllerMetrics(isHidden ? OptionalLong.empty() : OptionalLong.of(offset), answers(), isStopping);
    }

    private String note() {
        return contact.limitationNote().orElse("");
    }

    private OptionalLong answers() {
        return switch (heartbeats) {
            case ANSWERED -> OptionalLong.of(nanos / Duration.ofSeconds(2).toNanos());
            case UNANSWERED -> OptionalLong.of(0);
            case HIDDEN -> OptionalLong.empty();
        };
    }

    private Set<Work> waiting() {
        Set<Work> waiting = EnumSet.allOf(Work.class);
        waiting.removeIf(this::mayBegin);
        return waiting;
    }

    private boolean mayBegin(Work work) {
        Consumer<String> check = work == Work.RETENTION ? contact::checkRetention : contact::checkUpload;
        try {
            check.accept(work.name());
            return true;
        } catch (ReplicaNotAvailableException refused) {
            return false;
        }
    }

    @ParameterizedTest
    @ValueSource(doubles = {0.5, 2, 4.5})
    void workWaitsAfterFiveSecondsOfSilenceAndResumesAfterTenRecords(double interval) {
        run(30, SAMPLE);
        assertThat(run(HOUR, interval)).isEmpty();
        assertThat(run(4.5, NEVER)).isEmpty();
        assertThat(run(0.5, NEVER)).containsExactly(Work.values());

        run(120, NEVER);
        run(9 * interval, interval);
        assertThat(waiting()).containsExactly(Work.values());
        run(interval, interval);

        assertThat(waiting()).isEmpty();
        assertThat(lines())
                .satisfiesExactly(
                        line -> assertThat(line).contains("INFO", "will notice if it is cut off"),
                        line -> assertThat(line).contains("WARN", "has lost touch with its controller"),
                        line -> assertThat(line).contains("INFO", "retention and uploads resume"));
    }

    @Test
    void inEachOutageUploadsWaitForFifteenMinutesAndRetentionUntilItEnds() {
        for (int outage = 0; outage < 2; outage++) {
            run(30, SAMPLE);
            assertThat(waiting()).isEmpty();

            run(15 * 60 + 4.5, NEVER);
            assertThat(waiting()).containsExactly(Work.values());
            assertThat(run(HOUR, NEVER)).containsExactly(Work.RETENTION);
            assertThat(waiting()).containsExactly(Work.RETENTION);
        }
        assertThat(lines())
                .filteredOn(line -> line.contains("uploads resume after 15 minutes"))
                .hasSize(2);
    }

    @Test
    void briefContactsNeitherEndTheWaitNorProlongThatOfUploads() {
        run(60, SAMPLE);
        for (int contacts = 0; contacts < 80; contacts++) {
            run(8, NEVER);
            run(3, SAMPLE);
            assertThat(waiting()).containsExactly(Work.values());
        }

        run(100, NEVER);

        assertThat(waiting()).containsExactly(Work.RETENTION);
    }

    @ParameterizedTest
    @ValueSource(strings = {"RETENTION", "UPLOADS"})
    void aFrozenProcessWaitsEvenBeforeItsNextSample(Work work) {
        run(60, SAMPLE);
        nanos += Duration.ofHours(1).toNanos();

        assertThat(mayBegin(work)).isFalse();
    }

    /** The first record may have been in the socket since before the process froze. */
    @Test
    void aFrozenProcessWaitsAlthoughItHearsSomethingAtOnce() {
        run(60, SAMPLE);
        nanos += Duration.ofHours(1).toNanos();

        assertThat(run(SAMPLE, SAMPLE)).containsExactly(Work.values());
    }

    @Test
    void aCutRightAfterTheFirstTaskIsNoticed() {
        assertThat(run(SAMPLE, SAMPLE)).isEmpty();
        assertThat(run(5, NEVER)).containsExactly(Work.values());
        assertThat(refusedCalls).containsExactly("RETENTION", "UPLOADS");

        run(HOUR, NEVER);
        assertThat(waiting()).containsExactly(Work.RETENTION);
    }

    /** Kafka puts a task off for 30 s if the plugin is not ready yet. */
    @ParameterizedTest
    @ValueSource(strings = {"RETENTION", "UPLOADS"})
    void aCutBeforeTheFirstTaskHoldsBackThatTask(Work work) {
        hasTasks = false;
        run(2, SAMPLE);
        run(28, NEVER);

        assertThat(mayBegin(work)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"ANSWERED, 5", "ANSWERED, 30", "ANSWERED, 1e9", "HIDDEN, 5", "HIDDEN, 30", "HIDDEN, 1e9"})
    void aQuietControllerCostsOneShortWaitAndANote(Heartbeats these, double interval) {
        heartbeats = these;
        assertThat(run(60, interval)).containsExactly(Work.values());

        assertThat(run(HOUR, interval)).isEmpty();
        assertThat(note()).contains("cannot tell", "metadata.max.idle.interval.ms");
        assertThat(lines()).hasSize(3).last().asString().contains(note());
    }

    @Test
    void hiddenHeartbeatsAreNotedUntilTheyAppear() {
        heartbeats = Heartbeats.HIDDEN;
        assertThat(run(HOUR, SAMPLE)).isEmpty();
        assertThat(note()).contains("limited time", "heartbeat-metrics", "JmxReporter");

        heartbeats = Heartbeats.ANSWERED;
        run(SAMPLE, SAMPLE);
        assertThat(note()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void metricsThatVanishAtShutdownNeitherEndTheWaitNorCauseANote(boolean offsetVanishes) {
        run(30, SAMPLE);
        isStopping = true;
        isHidden = offsetVanishes;
        heartbeats = Heartbeats.HIDDEN;
        run(300, NEVER);

        assertThat(waiting()).containsExactly(Work.values());
        assertThat(note()).isEmpty();
    }

    @Test
    void shortBurstsOfAQuietControllerCauseNoFurtherWait() {
        heartbeats = Heartbeats.ANSWERED;
        run(60, NEVER);
        for (int burst = 0; burst < 10; burst++) {
            assertThat(run(29.5, SAMPLE)).isEmpty();
            assertThat(run(10, NEVER)).isEmpty();
        }
    }

    /** Until then, the answers may be refusals, or the thread that applies the records may be stuck. */
    @ParameterizedTest
    @CsvSource({"ANSWERED, 0.5, 30", "ANSWERED, 40.5, 70", "ANSWERED, 3600, 900", "HIDDEN, 3600, 900"})
    void whileHeartbeatsAreAnsweredTheWaitLastsAsLongAsRecordsHadArrived(Heartbeats these, double arrived, int wait) {
        heartbeats = these;
        run(arrived, SAMPLE);
        run(5 + wait - 1, NEVER);
        assertThat(waiting()).containsExactly(Work.values());

        assertThat(run(HOUR, NEVER)).isEmpty();
        assertThat(lines()).hasSize(3).last().asString().contains("cannot tell");
    }

    @Test
    void theWaitAfterABurstAlsoEndsIfIdleRecordsAreRare() {
        heartbeats = Heartbeats.ANSWERED;
        run(40, SAMPLE);
        run(90, 6);

        assertThat(run(HOUR, 6)).isEmpty();
    }

    /** A controller that is cut off together with the broker refuses heartbeats for a while. */
    @Test
    void aFewAnswersDoNotEndTheWait() {
        heartbeats = Heartbeats.ANSWERED;
        run(30, SAMPLE);
        run(10, NEVER);
        heartbeats = Heartbeats.UNANSWERED;
        run(HOUR, NEVER);

        assertThat(waiting()).containsExactly(Work.RETENTION);
    }

    @Test
    void nothingWaitsWithoutTheMetrics() {
        isHidden = true;

        assertThat(run(HOUR, NEVER)).isEmpty();
        assertThat(lines()).singleElement().asString().contains("cannot tell", "JMX lacks");
        assertThat(note()).contains("broker-metadata-metrics", "JmxReporter", "ZooKeeper");
    }

    @Test
    void theRuleFollowsAFilterThatChangesWhileTheBrokerRuns() {
        run(60, SAMPLE);
        isHidden = true;
        assertThat(run(HOUR, SAMPLE)).isEmpty();

        isHidden = false;
        assertThat(run(30, SAMPLE)).isEmpty();
        assertThat(run(5, NEVER)).containsExactly(Work.values());
    }

    @Test
    void aLongRecoveryOfTheLogsCausesNoWarning() {
        hasTasks = false;
        run(HOUR, NEVER);
        assertThat(note()).isEmpty();

        // The election and the first task both come before the next sample.
        offset++;
        hasTasks = true;
        assertThat(waiting()).isEmpty();
        assertThat(run(HOUR, SAMPLE)).isEmpty();
        assertThat(lines()).singleElement().asString().contains("INFO");
    }
}
