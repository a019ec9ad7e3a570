package dev.shelfmark.tool.migrate.cutover;

import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.time.Duration;

/** Sleeps between two polls. */
final class Pause {

    private Pause() {}

    static void of(Duration duration) {
        try {
            Thread.sleep(duration.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw ToolFailure.refused("interrupted");
        }
    }
}
