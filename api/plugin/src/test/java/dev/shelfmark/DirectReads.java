package dev.shelfmark;

import dev.shelfmark.plugin.config.PluginEnvironment;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;

/**
 * Lets the caller's own thread read the store. The plugin gives a thread that it does not know, such as a test's, only half
 * a second for a read, and a busy machine can need longer just to start a reader.
 */
public class DirectReads implements PluginEnvironment {

    @Override
    public ThreadPoolExecutor pool(int brokerId, String purpose, int threads, int maxQueued) {
        if (!purpose.equals("reader")) {
            return PluginEnvironment.super.pool(brokerId, purpose, threads, maxQueued);
        }
        return new ScheduledThreadPoolExecutor(1) {
            @Override
            public void execute(Runnable read) {
                read.run();
            }
        };
    }
}
