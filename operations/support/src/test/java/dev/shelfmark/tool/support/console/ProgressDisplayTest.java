package dev.shelfmark.tool.support.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** What is shown, and when, by a clock of the test's. */
class ProgressDisplayTest {

    private final AtomicLong nanos = new AtomicLong();
    private final StringWriter shown = new StringWriter();

    private ProgressDisplay display(boolean terminal) {
        return new ProgressDisplay(new PrintWriter(shown, true), terminal, nanos::get);
    }

    private void passes(long milliseconds) {
        nanos.addAndGet(TimeUnit.MILLISECONDS.toNanos(milliseconds));
    }

    @Test
    void terminalShowsProgressEarlyAndRedrawsIt() {
        ProgressDisplay display = display(true);
        display.showStatus(() -> "at once");
        passes(1_900);
        display.showStatus(() -> "partition 7");
        passes(300);
        display.showStatus(() -> "partition 9");
        display.end();
        assertThat(shown.toString()).isEqualTo("\rpartition 7\u001b[K\rpartition 9\u001b[K" + System.lineSeparator());
    }

    @Test
    void aLogGetsMessagesAndTheBarEveryThirtySeconds() {
        ProgressDisplay display = display(false);
        display.startBar(1_000);
        for (int i = 0; i < 5; i++) {
            passes(10_000);
            display.advance(200);
        }
        display.showStatus(() -> "partition 7");

        display.line("done");
        display.end();
        assertThat(shown.toString().lines())
                .containsExactly(
                        "reading 1,000 records",
                        "[##################------------]  60 %  600 of 1,000 records  20/s  20 s left",
                        "done");
    }

    @Test
    void barShowsShareRateAndRemainingTime() {
        ProgressDisplay display = display(true);
        display.startBar(4_000);
        passes(2_000);
        display.advance(1_000);
        assertThat(shown.toString())
                .contains("reading 4,000 records", "[#######---", " 25 %  1,000 of 4,000 records  500/s  6 s left");
    }
}
