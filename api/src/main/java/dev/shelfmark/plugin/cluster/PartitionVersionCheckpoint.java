package dev.shelfmark.plugin.cluster;

import dev.shelfmark.catalogue.SeenVersions;
import dev.shelfmark.catalogue.SeenVersions.Seen;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.cluster.BrokerProgress;
import dev.shelfmark.store.cluster.BrokerProgress.Regression;
import dev.shelfmark.store.cluster.CatalogueProgress;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps {@link SeenVersions} to those of one catalogue, and saves them across restarts in a {@link CheckpointFile}. It
 * has a line for each partition: topic id, partition, the version that was seen, and the one at which the store was
 * found last.
 *
 * <pre>
 * catalogue xtzWWN4bTjitpL3kfd9s5g
 * 2Yx1o4nJQxS7SOEE2UFdJw 7 412 412
 * </pre>
 */
final class PartitionVersionCheckpoint {

    private static final String CATALOGUE = "catalogue ";
    private static final long PAUSE_NANOS = Duration.ofMinutes(1).toNanos();

    /** Follows the catalogue's id in a notice that concerns single partitions only. */
    private static final String IN_PART = " in part";

    /** Every poll reads all notices, so they must be short. A greater loss closes the whole catalogue. */
    private static final int MAX_NAMED = 100;

    private final SeenVersions versions;
    private final String clusterId;
    private final CheckpointFile file;
    private @Nullable String catalogueId;
    private @Nullable Map<PartitionKey, Seen> written;
    private long writtenAtNanos;

    PartitionVersionCheckpoint(SeenVersions versions, String clusterId, CheckpointFile file) {
        this.versions = versions;
        this.clusterId = clusterId;
        this.file = file;
    }

    /**
     * Says whose versions this broker sees from now on. Those of another catalogue are forgotten, because a new
     * catalogue's versions begin anew. The first call reads the file.
     *
     * @param next the id of the catalogue, or an empty text while Kafka's metadata topic is the source of truth
     * @throws IOException if the file cannot be used
     */
    synchronized void of(String next) throws IOException {
        if (next.equals(catalogueId)) {
            return;
        }
        versions.replaceBy(catalogueId == null ? read(next) : Map.of());
        catalogueId = next;
        written = null;
    }

    private Map<PartitionKey, Seen> read(String wanted) throws IOException {
        if (wanted.isEmpty()) {
            return Map.of();
        }
        Optional<List<String>> lines = file.read();
        if (lines.isPresent()) {
            return lines.get().contains(CATALOGUE + wanted) ? parse(lines.get()) : Map.of();
        }
        // Without a checkpoint the logs still show which partitions the catalogue must have, at some version.
        return LocalLogs.tiered(file.path().resolveSibling(""), clusterId).stream()
                .collect(Collectors.toMap(key -> key, key -> new Seen(1, 1)));
    }

    private Map<PartitionKey, Seen> parse(List<String> lines) throws IOException {
        Map<PartitionKey, Seen> found = new HashMap<>();
        for (String line : lines) {
            if (line.startsWith(CATALOGUE)) {
                continue;
            }
            String[] words = line.split(" ", -1);
            try {
                found.put(
                        new PartitionKey(clusterId, TextualId.parse(words[0]), Integer.parseInt(words[1])),
                        new Seen(Long.parseLong(words[2]), Long.parseLong(words[3])));
            } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
                throw new IOException("it is damaged: its line '" + line + "' is of no partition", e);
            }
        }
        return found;
    }

    private static String line(PartitionKey key, Seen seen) {
        return TextualId.of(key.topicId()) + " " + key.partition() + " " + seen.version() + " " + seen.found();
    }

    /** Returns what tells the other brokers which partitions went back. One without a checkpoint could not know. */
    synchronized Regression notice() {
        List<String> lost = versions.all().entrySet().stream()
                .filter(seen -> seen.getValue().wentBack())
                .map(seen -> line(seen.getKey(), seen.getValue()))
                .sorted()
                .toList();
        if (lost.isEmpty() || catalogueId == null || catalogueId.isEmpty()) {
            return Regression.NONE;
        }
        return lost.size() > MAX_NAMED
                ? new Regression(catalogueId, Set.of(), "records of " + lost.size() + " partitions are lost")
                : new Regression(catalogueId + IN_PART, Set.of(), String.join("\n", lost));
    }

    /** Takes in all brokers' notices, and returns whether this broker has one that nobody has written yet. */
    synchronized boolean exchange(CatalogueProgress progress) throws IOException {
        List<Regression> notices =
                progress.brokers().stream().map(BrokerProgress::regression).toList();
        for (Regression notice : notices) {
            if (notice.catalogueId().equals(catalogueId + IN_PART)) {
                parse(notice.reason().lines().toList()).forEach(versions::reported);
            }
        }
        Regression own = notice();
        return !own.catalogueId().isEmpty() && !notices.contains(own);
    }

    /** Writes the file if there is a new partition, or one that went back; otherwise at most once a minute. */
    synchronized void save() throws IOException {
        Map<PartitionKey, Seen> now = versions.all();
        Map<PartitionKey, Seen> before = written;
        boolean urgent = before == null
                || !now.keySet().equals(before.keySet())
                || now.entrySet().stream()
                        .anyMatch(seen ->
                                seen.getValue().wentBack() && !seen.getValue().equals(before.get(seen.getKey())));
        if (urgent || System.nanoTime() - writtenAtNanos >= PAUSE_NANOS) {
            write(now);
        }
    }

    /** Writes the file now, for the broker's next start. */
    synchronized void close() throws IOException {
        write(versions.all());
    }

    private void write(Map<PartitionKey, Seen> now) throws IOException {
        if (catalogueId == null || now.equals(written)) {
            return;
        }
        List<String> lines = new ArrayList<>();
        lines.add(CATALOGUE + catalogueId);
        now.forEach((key, seen) -> lines.add(line(key, seen)));
        file.write(lines);
        written = now;
        writtenAtNanos = System.nanoTime();
    }
}
