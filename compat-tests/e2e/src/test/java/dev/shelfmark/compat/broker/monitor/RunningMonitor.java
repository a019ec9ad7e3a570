package dev.shelfmark.compat.broker.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.ShelfmarkCommand;
import java.io.StringWriter;
import java.time.Clock;
import java.time.Duration;
import org.awaitility.Awaitility;

/** {@code shelfmark monitor} on a thread of this JVM, with much shorter times than its defaults. */
public final class RunningMonitor implements AutoCloseable {

    static final String STALLED_AFTER = " --stalled-after 20s";

    private final StringWriter log = new StringWriter();
    private final Thread thread;

    /** Starts the monitor with further options, each of which begins with a space. */
    public RunningMonitor(int port, String options) {
        String line = "monitor --listen 127.0.0.1:" + port + " --interval 3s --full-check-interval 30s" + STALLED_AFTER
                + options;
        thread = new Thread(
                () -> ShelfmarkCommand.inProcess(Clock.systemUTC(), log, line.split(" ", -1)), "monitor-" + port);
        thread.setDaemon(true);
        thread.start();
    }

    /** Returns what the monitor has logged so far, and fails if it has ended. */
    public String log() {
        assertThat(thread.isAlive())
                .as("whether the monitor still runs:%n%s", log)
                .isTrue();
        return log.toString();
    }

    @Override
    public void close() {
        thread.interrupt();
        Awaitility.await("the end of the monitor").atMost(Duration.ofMinutes(1)).until(() -> !thread.isAlive());
        System.out.println("The log of " + thread.getName() + ":\n" + log);
    }
}
