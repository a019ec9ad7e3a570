package dev.shelfmark.compat.broker.assumptions;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.FileTrees;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The calls about one topic, in a file to which the {@link RecordingManager} of every broker appends. Marker files beside
 * it let the test refuse or hold up one kind of call.
 */
record CallLog(Path directory, String topic) {
    /** Stands in for the topic of a call that has none. No topic can have this name. */
    static final String NO_TOPIC = "@broker";

    private static final String SUFFIX = ".calls";

    /** Returns the calls about all topics, including those that were deleted. */
    static List<Call> ofAllTopics(Path directory) {
        return FileTrees.names(directory).stream()
                .filter(name -> name.endsWith(SUFFIX))
                .map(name -> new CallLog(directory, name.substring(0, name.length() - SUFFIX.length())))
                .flatMap(log -> log.all().stream())
                .toList();
    }

    void append(Call.Kind kind, String detail) {
        append(kind, "", detail);
    }

    void append(Call.Kind kind, Object subject, String detail) {
        Call call = new Call(
                ProcessHandle.current().pid(), Thread.currentThread().getName(), kind, subject.toString(), detail);
        // Not a channel, which would fail on a thread that Kafka has interrupted.
        try (OutputStream out = new FileOutputStream(file().toFile(), true)) {
            out.write(call.toLine().getBytes(UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot append to " + file(), e);
        }
    }

    List<Call> all() {
        try {
            String text = Files.exists(file()) ? Files.readString(file()) : "";
            // A broker may be in the middle of the last line.
            return text.substring(0, text.lastIndexOf('\n') + 1)
                    .lines()
                    .map(Call::parse)
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file(), e);
        }
    }

    List<Call> of(Call.Kind... kinds) {
        return all().stream()
                .filter(call -> List.of(kinds).contains(call.kind()))
                .toList();
    }

    List<Call> of(Broker broker, Call.Kind... kinds) {
        return of(kinds).stream().filter(call -> call.isOf(broker)).toList();
    }

    /** From now on, such calls fail as they do while the database is away. */
    void refuse(Call.Kind kind) {
        create(marker(kind, "refuse"));
    }

    /**
     * From now on, such calls fail if they are about one subject, and succeed otherwise.
     *
     * @param subject a leader epoch for a read, a segment's start offset for an upload, and a segment's id for a deletion
     */
    void refuse(Call.Kind kind, Object subject) {
        create(marker(kind, subject + ".refuse"));
    }

    /** From now on, such writes are carried out, but Kafka does not learn that they are complete. */
    void hold(Call.Kind kind) {
        create(marker(kind, "hold"));
    }

    void release(Call.Kind kind) {
        deleteMarkers(directory, topic + "." + kind + ".");
    }

    void release(Call.Kind kind, Object subject) {
        FileTrees.delete(marker(kind, subject + ".refuse"));
    }

    static void releaseAll(Path directory) {
        deleteMarkers(directory, "");
    }

    private static void deleteMarkers(Path directory, String prefix) {
        FileTrees.names(directory).stream()
                .filter(name -> name.startsWith(prefix))
                .filter(name -> name.endsWith(".refuse") || name.endsWith(".hold"))
                .map(directory::resolve)
                .forEach(FileTrees::delete);
    }

    boolean isRefused(Call.Kind kind, Object subject) {
        return Files.exists(marker(kind, "refuse")) || Files.exists(marker(kind, subject + ".refuse"));
    }

    boolean isHeld(Call.Kind kind) {
        return Files.exists(marker(kind, "hold"));
    }

    private static void create(Path marker) {
        try {
            Files.write(marker, new byte[0]);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create " + marker, e);
        }
    }

    private Path marker(Call.Kind kind, String what) {
        return directory.resolve(topic + "." + kind + "." + what);
    }

    private Path file() {
        return directory.resolve(topic + SUFFIX);
    }
}
