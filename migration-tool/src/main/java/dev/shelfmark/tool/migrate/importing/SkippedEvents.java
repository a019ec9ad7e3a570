package dev.shelfmark.tool.migrate.importing;

import dev.shelfmark.tool.cli.console.Json;
import dev.shelfmark.tool.cli.failure.FileErrors;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.MetadataRecord;
import dev.shelfmark.tool.kafka.SkipReason;
import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.Base64;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/**
 * Writes skipped events to a file for review, one line of JSON each. The file is created with the first event. A
 * resumed import appends to it, and may repeat events after a kill.
 */
public final class SkippedEvents implements AutoCloseable {

    private final Path file;
    private final Map<SkipReason, Long> counts = new EnumMap<>(SkipReason.class);
    private @Nullable BufferedWriter writer;

    public SkippedEvents(Path file) {
        this.file = file;
    }

    /** The default file of an import. */
    public static Path defaultFile(String clusterId) {
        return Path.of("shelfmark-skipped-" + clusterId.replaceAll("[^A-Za-z0-9_-]", "_") + ".jsonl");
    }

    void add(MetadataRecord record, @Nullable TopicIdPartition partition, SkipReason reason, String detail) {

        Map<String, @Nullable Object> line = new LinkedHashMap<>();
        line.put("metadataPartition", record.partition());
        line.put("offset", record.offset());
        line.put("written", Instant.ofEpochMilli(record.timestampMs()).toString());
        line.put("reason", reason.name());
        line.put("detail", detail);
        if (partition != null) {
            line.put("topic", partition.topic());
            line.put("topicId", partition.topicId().toString());
            line.put("partition", partition.partition());
        }
        byte[] value = record.value();
        line.put("value", value == null ? null : Base64.getEncoder().encodeToString(value));
        try {
            BufferedWriter open = writer;
            if (open == null) {
                if (!Files.exists(file)) {
                    // Events hold the storage plugin's custom metadata, which may hold encryption keys.
                    Files.createFile(
                            file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
                }
                open = Files.newBufferedWriter(file, StandardOpenOption.APPEND);
                writer = open;
            }
            open.write(Json.line(line));
            open.write('\n');
            counts.merge(reason, 1L, Long::sum);
        } catch (IOException e) {
            throw failed(e);
        }
    }

    /** Call this before loading what follows the skipped events, so that a kill cannot lose them. */
    void flush() {
        try {
            if (writer != null) {
                writer.flush();
            }
        } catch (IOException e) {
            throw failed(e);
        }
    }

    private ToolFailure failed(IOException cause) {
        return ToolFailure.usage(
                "the skipped events can't be written to " + file + " (" + FileErrors.reason(cause)
                        + "); choose another place with --skipped-events and run the same command again",
                cause);
    }

    /** Says what this run has skipped, one line per reason. */
    public List<String> summary() {
        return counts.entrySet().stream()
                .map(count -> count.getValue() + " skipped events are in " + file + "; each "
                        + count.getKey().meaning())
                .toList();
    }

    @Override
    public void close() {
        try {
            if (writer != null) {
                writer.close();
            }
        } catch (IOException e) {
            throw failed(e);
        }
    }
}
