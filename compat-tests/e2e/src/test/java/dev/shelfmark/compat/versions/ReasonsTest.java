package dev.shelfmark.compat.versions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assertions.assertAll;

import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TierOffsets;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;

/** The failures come from the libraries themselves, so these tests notice when a new version words them differently. */
final class ReasonsTest {
    @Test
    void aWaitSaysWhatItHasFound() {
        assertThat(reason(() -> briefly().until(() -> new TierOffsets(0, 5, 4, 9), now -> false)))
                .isEqualTo(
                        "waited 200 milliseconds for an upload, but found a log from offset 0 to 9 that is on disk from 5 and tiered up to 4");
        assertThat(reason(() -> briefly().until(() -> false)))
                .isEqualTo("waited 200 milliseconds for an upload, in vain");
        assertThat(reason(() ->
                        briefly().untilAsserted(() -> assertThat(List.of()).isNotEmpty())))
                .isEqualTo("waited 200 milliseconds for an upload: found none.");
    }

    @Test
    void anAssertionGivesBothValues() {
        long start = 1161;
        assertThat(reason(() -> assertThat(start).as("the start").isEqualTo(610)))
                .isEqualTo("the start: expected 610, but found 1161");
        assertThat(reason(
                        () -> assertAll(() -> assertThat(start).as("the start").isLessThan(60))))
                .isEqualTo("the start: expected less than 60, but found 1161");
        assertThat(reason(() -> assertThat(List.of("led")).as("the topics").isEmpty()))
                .isEqualTo("the topics: expected none, but found \"led\"");
    }

    @Test
    void aLongListIsLeftToTheLog() {
        assertThat(reason(() -> assertThat(Collections.nCopies(200, "segment"))
                        .as("a segment is missing")
                        .contains("another")))
                .isEqualTo("a segment is missing (the log has the details)");
    }

    @Test
    void ofAProgramsOutputOnlyTheErrorIsKept() {
        String output = "importing\n".repeat(100) + "error: broker 1 is not ready\nnothing was changed";

        assertThat(reason(() -> new ShelfmarkCommand.Result(3, output).exits(0)))
                .isEqualTo("the command ended with 3, not 0: error: broker 1 is not ready");
    }

    private static ConditionFactory briefly() {
        return Awaitility.await("an upload")
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .atMost(Duration.ofMillis(200));
    }

    private static String reason(ThrowingCallable failing) {
        return Reasons.of(catchThrowable(failing));
    }
}
