package dev.shelfmark.tool.check.data;

import dev.shelfmark.tool.storage.reader.PluginOptions;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Instant;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that make {@code check} read segments. */
public final class ReadDataOptions {

    private static final int MOST_READERS = 256;

    @Option(
            names = "--read-data",
            paramLabel = "N/M",
            arity = "0..1",
            fallbackValue = "1/1",
            description = "Read every finished segment through the brokers' storage plugin, and verify its size,"
                    + " CRCs, offsets, leader epochs and indexes. Give N/M to read only part N of M. With"
                    + " day/M, the part depends on the date, so that M daily runs read everything.")
    private @Nullable String share;

    @Option(
            names = "--verify-keys",
            description = "Read one small index of every segment that is not read in full, to verify that the"
                    + " plugin can find and decrypt the segment.")
    private boolean verifyKeys;

    @Option(
            names = "--readers",
            paramLabel = "N",
            defaultValue = "4",
            description = "Read up to N segments at once. The default is ${DEFAULT-VALUE}.")
    private int readers = 4;

    /** Whether {@code --read-data} or {@code --verify-keys} was given. */
    public boolean isAsked() {
        return share != null || verifyKeys;
    }

    /**
     * Starts the storage plugin if the options ask for any segment to be read; returns null otherwise.
     *
     * @throws CommandException if an option is wrong, or the plugin does not start
     */
    public @Nullable DataCheck start(PluginOptions plugin, ToolContext context, ProgressDisplay progress) {

        if (readers < 1 || readers > MOST_READERS) {
            throw CommandException.usage("--readers must be from 1 to " + MOST_READERS);
        }
        if (!isAsked()) {
            return null;
        }
        Function<UUID, DataCheck.Depth> depths = depths(context.now());
        return new DataCheck(plugin.open(), depths, readers, context, progress);
    }

    private Function<UUID, DataCheck.Depth> depths(Instant now) {
        DataCheck.Depth otherwise = verifyKeys ? DataCheck.Depth.ONE_INDEX : DataCheck.Depth.NOTHING;
        if (share == null) {
            return id -> otherwise;
        }
        Share part = Share.parse(share, now);
        return id -> part.contains(id) ? DataCheck.Depth.EVERYTHING : otherwise;
    }
}
