package dev.shelfmark.plugin.failover;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Reads from Kafka's own files what a broker has tiered. This needs neither the catalogue nor a checkpoint of ours. */
final class LocalLogs {

    private static final String TOPIC_ID = "topic_id: ";

    private LocalLogs() {}

    /**
     * Returns, for each log that starts before its first local segment, the offset just before that segment. Returns none if
     * this is not a log directory.
     *
     * @throws IOException if one of Kafka's files cannot be read
     */
    static Map<PartitionKey, Watermark> watermarks(Path logDirectory, String clusterId, Instant now)
            throws IOException {
        Map<PartitionKey, Watermark> watermarks = new HashMap<>();
        for (String line : lines(logDirectory.resolve("log-start-offset-checkpoint"))) {
            // After the version and the count, each line has a topic, a partition and an offset.
            String[] words = line.split(" ", -1);
            if (words.length != 3) {
                continue;
            }
            Path log = logDirectory.resolve(words[0] + "-" + words[1]);
            long lastRemoteOffset = firstLocalOffset(log) - 1;
            if (Long.parseLong(words[2]) <= lastRemoteOffset) {
                Watermark watermark = new Watermark(1, inItsEpoch(lastRemoteOffset, log), now.getEpochSecond());
                lines(log.resolve("partition.metadata")).stream()
                        .filter(entry -> entry.startsWith(TOPIC_ID))
                        .map(entry -> TextualId.parse(entry.substring(TOPIC_ID.length())))
                        .forEach(id ->
                                watermarks.put(new PartitionKey(clusterId, id, Integer.parseInt(words[1])), watermark));
            }
        }
        return watermarks;
    }

    /** Returns an offset by its leader epoch, or nothing if the log does not say. */
    private static NavigableMap<Integer, Long> inItsEpoch(long offset, Path log) throws IOException {
        NavigableMap<Integer, Long> byEpoch = new TreeMap<>();
        for (String line : lines(log.resolve("leader-epoch-checkpoint"))) {
            // After the version and the count, each line has an epoch and its start offset, in ascending order.
            String[] words = line.split(" ", -1);
            if (words.length == 2 && Long.parseLong(words[1]) <= offset) {
                byEpoch = new TreeMap<>(Map.of(Integer.parseInt(words[0]), offset));
            }
        }
        return byEpoch;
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
