package dev.shelfmark.plugin.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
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
    private final ControllerContact contact = new ControllerContact("watched", 1, () -> nanos);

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
            contact.onSample(
                    new ControllerMetrics(isHidden ? OptionalLong.empty() : OptionalLong.of(offset), answers()));
            waited.addAll(waiting());
        }
        return waited;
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
        Runnable check = work == Work.RETENTION ? contact::checkRetention : contact::checkUpload;
        try {
            check.run();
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

    @ParameterizedTest
    @ValueSource(doubles = {5, 30, NEVER})
    void nothingWaitsForAControllerThatWasNeverHeardSteadily(double interval) {
        assertThat(run(HOUR, interval)).isEmpty();
        assertThat(lines()).singleElement().asString().contains("cannot tell", "metadata.max.idle.interval.ms");
    }

    @Test
    void shortBurstsOfAQuietControllerCauseNoWait() {
        for (int burst = 0; burst < 10; burst++) {
            assertThat(run(29.5, SAMPLE)).isEmpty();
            assertThat(run(10, NEVER)).isEmpty();
        }
    }

    /** Until then, the answers may be refusals, or the thread that applies the records may be stuck. */
    @ParameterizedTest
    @CsvSource({"ANSWERED, 40, 40", "ANSWERED, 3600, 900", "HIDDEN, 3600, 900"})
    void whileHeartbeatsAreAnsweredTheWaitLastsAsLongAsRecordsHadArrived(Heartbeats these, int arrived, int wait) {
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
        run(60, 6);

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
        nanos += Duration.ofHours(1).toNanos();

        assertThat(run(HOUR, SAMPLE)).isEmpty();
        assertThat(lines()).singleElement().asString().contains("INFO");
    }
}
