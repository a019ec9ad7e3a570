package dev.shelfmark.plugin.broker;

import dev.shelfmark.store.TextualId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.Stream;

/** Reads from Kafka's own files which records a broker has only in the remote tier. This needs no catalogue. */
public final class LocalLogs {

    private static final String TOPIC_ID = "topic_id: ";

    private LocalLogs() {}

    /**
     * A log that starts before its first local segment.
     *
     * @param lastRemoteOffset the offset just before that segment
     * @param epoch the leader epoch of that offset; empty if the log's files do not have it
     */
    public record TieredLog(UUID topicId, int partition, long lastRemoteOffset, OptionalInt epoch) {}

    /**
     * Returns the tiered logs in a directory; none if it is not a log directory.
     *
     * @throws IOException if one of Kafka's files cannot be read
     */
    public static List<TieredLog> tiered(Path logDirectory) throws IOException {
        List<TieredLog> logs = new ArrayList<>();
        for (String line : lines(logDirectory.resolve("log-start-offset-checkpoint"))) {
            // After the version and the count, each line has a topic, a partition and an offset.
            String[] words = line.split(" ", -1);
            if (words.length != 3) {
                continue;
            }
            Path log = logDirectory.resolve(words[0] + "-" + words[1]);
            long lastRemoteOffset = firstLocalOffset(log) - 1;
            Optional<UUID> topicId = topicId(log);
            if (Long.parseLong(words[2]) <= lastRemoteOffset && topicId.isPresent()) {
                logs.add(new TieredLog(
                        topicId.get(), Integer.parseInt(words[1]), lastRemoteOffset, epochOf(lastRemoteOffset, log)));
            }
        }
        return logs;
    }

    private static Optional<UUID> topicId(Path log) throws IOException {
        return lines(log.resolve("partition.metadata")).stream()
                .filter(line -> line.startsWith(TOPIC_ID))
                .map(line -> TextualId.parse(line.substring(TOPIC_ID.length())))
                .findFirst();
    }

    private static OptionalInt epochOf(long offset, Path log) throws IOException {
        OptionalInt epoch = OptionalInt.empty();
        for (String line : lines(log.resolve("leader-epoch-checkpoint"))) {
            // After the version and the count, each line has an epoch and its start offset, in ascending order.
            String[] words = line.split(" ", -1);
            if (words.length == 2 && Long.parseLong(words[1]) <= offset) {
                epoch = OptionalInt.of(Integer.parseInt(words[0]));
            }
        }
        return epoch;
    }

    private static long firstLocalOffset(Path log) {
        return Stream.ofNullable(log.toFile().list())
                .flatMap(Stream::of)
                .filter(name -> name.matches("\\d{20}\\.log"))
                .mapToLong(name -> Long.parseLong(name.substring(0, name.indexOf('.'))))
                .min()
                .orElse(0);
    }

    private static List<String> lines(Path file) throws IOException {
        return Files.exists(file) ? Files.readAllLines(file) : List.of();
    }
}
