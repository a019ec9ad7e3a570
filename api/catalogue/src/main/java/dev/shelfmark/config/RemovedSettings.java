package dev.shelfmark.config;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The settings of the last release that this one no longer has. They are ignored, so that an upgraded broker starts
 * with its old file. The next minor release empties the table.
 */
public final class RemovedSettings {

    /** What holds instead of each setting. */
    private static final Map<String, String> TABLE = Map.of(
            "cache.follower.max.staleness.ms",
            "a follower always asks the store",
            "migration.mode",
            "a broker follows the state of its cluster by itself",
            "migration.write.wait.ms",
            "during a migration a write may take four times write.timeout.ms",
            "jdbc.pool.idle.timeout.ms",
            "an idle connection is closed after five minutes",
            "dynamodb.migrate.timeout.ms",
            "init waits five minutes for the table, and can be run again");

    private RemovedSettings() {}

    /**
     * Returns the settings without the removed ones.
     *
     * @param warnings receives one line for each setting that was left out
     */
    public static <V> Map<String, V> leaveOut(Map<String, V> settings, Consumer<String> warnings) {
        Map<String, V> kept = new HashMap<>(settings);
        TABLE.forEach((key, instead) -> {
            if (kept.keySet().remove(key)) {
                warnings.accept("the setting " + key + " is ignored: " + instead + "; remove it before release 0.4.0");
            }
        });
        return kept;
    }

    /** Whether a setting of the last release is gone. */
    public static boolean contains(String key) {
        return TABLE.containsKey(key);
    }
}
