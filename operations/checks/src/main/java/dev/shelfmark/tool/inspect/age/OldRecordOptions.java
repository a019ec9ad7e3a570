package dev.shelfmark.tool.inspect.age;

import dev.shelfmark.tool.storage.reader.PluginOptions;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that make {@code topics} look for old records. */
public final class OldRecordOptions {
    @Option(
            names = "--any-older-than",
            paramLabel = "TIME",
            description =
                    "Instead of the figures, say for each partition whether any record older than this time is still stored: yes, no or unknown. The exit code is 7 if any answer is yes, and 0 only if all are no. See docs/guides/old-records.md.")
    @Nullable
    Instant cutOff;

    @Option(
            names = "--read-data",
            description =
                    "With --any-older-than, list the bucket, and read the segments and the leaders' local logs until an older record is found. Without this read, the answer is never no.")
    boolean readData;

    @Mixin
    final PluginOptions plugin = new PluginOptions();

    /** Whether the operator asks for old records. Fails if the options do not fit together. */
    public boolean isAsked() {
        if (readData && cutOff == null) {
            throw CommandException.usage("--read-data needs --any-older-than TIME");
        }
        return cutOff != null;
    }
}
