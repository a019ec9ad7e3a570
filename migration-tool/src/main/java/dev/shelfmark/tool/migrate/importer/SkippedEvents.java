package dev.shelfmark.tool.migrate.importer;

import dev.shelfmark.tool.support.console.Json;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import dev.shelfmark.tool.support.kafka.MetadataRecord;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/**
 * Writes skipped events to a file for review, one line of JSON each. The file is only created once there is an event to
 * write. A resumed import appends to it, and may repeat events if the earlier import was killed. Not thread-safe.
 */
public final class SkippedEvents {

    /** Why an event was skipped. */
    public enum Reason {
        DELETION_OF_UNKNOWN("deletes a segment that was already deleted, or whose first event is not in the topic"),
        /** Only a segment's first record contains its offsets, so the segment cannot be imported without it. */
        FINISHED_WITHOUT_START("finishes a segment whose first event is not in the topic"),
        ILLEGAL_TRANSITION("is a state transition that Kafka also ignores"),
        TOMBSTONE("has no value"),
        /** Kafka itself never writes snapshot records to the topic. */
        SNAPSHOT("is a snapshot record, which does not belong to a partition");

        /** Completes the sentence "The event ...". */
        public final String meaning;

        Reason(String meaning) {
            this.meaning = meaning;
        }
    }

    /** The command often runs as root, and another user can predict the file's name and put a link there. */
    private static final Set<OpenOption> APPEND_WITHOUT_LINKS =
            Set.of(StandardOpenOption.CREATE, StandardOpenOption.APPEND, LinkOption.NOFOLLOW_LINKS);

    /** Events hold the storage plugin's custom metadata, which may hold encryption keys. */
    private static final FileAttribute<?> PRIVATE =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));

    private final @Nullable Path file;
    private final Map<Reason, Long> counts = new EnumMap<>(Reason.class);
    private final List<String> unwritten = new ArrayList<>();

    /** @param file where to write the events, or null to only count them */
    public SkippedEvents(@Nullable Path file) {
        this.file = file;
    }

    void add(MetadataRecord record, @Nullable TopicIdPartition partition, Reason reason, String detail) {
        counts.merge(reason, 1L, Long::sum);
        if (file == null) {
            return;
        }
        Map<String, @Nullable Object> line = new LinkedHashMap<>();
        line.put("metadataPartition", record.partition());
        line.put("offset", record.offset());
        line.put("written", Instant.ofEpochMilli(record.timestampMs()));
        line.put("reason", reason.name());
        line.put("detail", detail);
        if (partition != null) {
            line.put("topic", partition.topic());
            line.put("topicId", partition.topicId().toString());
            line.put("partition", partition.partition());
        }
        byte[] value = record.value();
        line.put("value", value == null ? null : Base64.getEncoder().encodeToString(value));
        unwritten.add(Json.line(line));
    }

    /**
     * Appends the pending events to the file. Call this before the import moves past them, so that they are not lost if
     * the process is killed.
     */
    void flush() {
        if (file == null || unwritten.isEmpty()) {
            return;
        }
        try (OutputStream out = Channels.newOutputStream(Files.newByteChannel(file, APPEND_WITHOUT_LINKS, PRIVATE))) {
            out.write((String.join("\n", unwritten) + "\n").getBytes(StandardCharsets.UTF_8));
            unwritten.clear();
        } catch (IOException e) {
            String reason = Files.isSymbolicLink(file) ? "it is a symbolic link" : FileErrors.reason(e);
            throw CommandException.usage(
                    "the skipped events cannot be written to " + file + " (" + reason
                            + "); choose another place with --skipped-events and run the same command again",
                    e);
        }
    }

    public long count() {
        return counts.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Describes what this run has skipped, one line per reason. */
    public List<String> summary() {
        return counts.entrySet().stream()
                .map(count -> count.getValue() + " skipped events are in " + file + "; each " + count.getKey().meaning)
                .toList();
    }
}
