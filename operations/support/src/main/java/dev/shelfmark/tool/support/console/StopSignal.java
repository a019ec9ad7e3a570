package dev.shelfmark.tool.support.console;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Handles Ctrl-C and SIGTERM by asking the command to stop, and delaying the process's exit until it has done so. */
public final class StopSignal implements BooleanSupplier {

    private final Duration timeout;
    private final CountDownLatch ended = new CountDownLatch(1);
    private volatile boolean stopped;

    /**
     * Installs the shutdown hook.
     *
     * @param timeout the longest time for which the exit is delayed
     */
    public StopSignal(Duration timeout) {
        this.timeout = timeout;
        Runtime.getRuntime().addShutdownHook(new Thread(this::stop, "shelfmark-stop"));
    }

    private void stop() {
        stopped = true;
        if (ended.getCount() > 0) {
            System.err.println(
                    "stopping: finishing the work in progress, which takes at most " + timeout.toSeconds() + " s");
        }
        try {
            if (!ended.await(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
                System.err.println("shelfmark: error: stopped, but the work in progress did not end within "
                        + timeout.toSeconds() + " s; check 'shelfmark state', and run the same command again");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Lets the process exit. Call it when the command has ended. */
    public void markEnded() {
        ended.countDown();
    }

    @Override
    public boolean getAsBoolean() {
        return stopped;
    }
}
