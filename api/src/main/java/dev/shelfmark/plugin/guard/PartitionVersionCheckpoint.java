package dev.shelfmark.plugin.guard;

import dev.shelfmark.catalogue.SeenVersions;
import dev.shelfmark.plugin.config.StateDirectory;
import dev.shelfmark.plugin.healing.Assignments;
import dev.shelfmark.plugin.healing.BrokerIdentity;
import dev.shelfmark.plugin.healing.BrokerMemory;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.cluster.Quarantine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Saves a broker's partitions across restarts, in a {@link CheckpointFile}. Each has a line: topic id, partition, the
 * version that was seen, and the one at which the store was found last, which is lower after a rollback. Other quarantines
 * follow with their cause and the version that ends them. Not thread-safe.
 *
 * <pre>
 * catalogue xtzWWN4bTjitpL3kfd9s5g
 * 2Yx1o4nJQxS7SOEE2UFdJw 7 412 412
 * 2Yx1o4nJQxS7SOEE2UFdJw 8 398 398 UNPROVED 2000000000000
 * </pre>
 */
final class PartitionVersionCheckpoint {

    private static final String CATALOGUE = "catalogue ";
    private static final Duration SAVE_INTERVAL = Duration.ofMinutes(1);

    private final String clusterId;
    private final SeenVersions versions;
    private final Assignments assignments;
    private final StateDirectory directory;
    private final CheckpointFile file;
    private final Ticker ticker;
    private Content written = new Content("", Set.of(), Set.of(), Map.of());
    private Map<PartitionKey, Long> writtenVersions = Map.of();
    private Deadline nextSave;

    /** What must be saved as soon as it changes. */
    private record Content(
            String catalogueId,
            Set<PartitionKey> partitions,
            Set<PartitionKey> withVersion,
            Map<PartitionKey, List<Quarantine>> quarantines) {}

    PartitionVersionCheckpoint(BrokerIdentity broker, BrokerMemory memory, StateDirectory directory, Ticker ticker) {
        this.clusterId = broker.clusterId();
        this.versions = memory.versions();
        this.assignments = memory.assignments();
        this.directory = directory;
        this.file = new CheckpointFile(directory, "shelfmark-partitions-checkpoint", clusterId, broker.brokerId());
        this.ticker = ticker;
        this.nextSave = Deadline.in(Duration.ZERO, ticker);
    }

    Path path() {
        return file.path();
    }

    /**
     * Takes the partitions of the last process into memory, unless they are those of another catalogue.
     *
     * @throws IOException if the file cannot be used
     */
    void restore(String catalogueId) throws IOException {
        Optional<List<String>> lines = file.read();
        if (lines.isEmpty() && directory.exists()) {
            // Without a checkpoint the logs still show which partitions the catalogue must have, at some version.
            Set<PartitionKey> tiered = LocalLogs.tiered(directory.path(), clusterId);
            tiered.forEach(key -> versions.recordVersion(key, 1));
            assignments.remember(tiered);
        }
        if (lines.isPresent() && lines.get().contains(CATALOGUE + catalogueId)) {
            for (String line : lines.get()) {
                if (!line.startsWith(CATALOGUE)) {
                    restoreLine(line);
                }
            }
        }
    }

    private void restoreLine(String line) throws IOException {
        String[] words = line.split(" ", -1);
        try {
            PartitionKey key = new PartitionKey(clusterId, TextualId.parse(words[0]), Integer.parseInt(words[1]));
            long seen = Long.parseLong(words[2]);
            long found = Long.parseLong(words[3]);
            assignments.remember(Set.of(key));
            versions.recordVersion(key, seen);
            if (found < seen) {
                versions.quarantines().add(key, Quarantine.rolledBack(seen, found));
            }
            for (int i = 4; i < words.length; i += 2) {
                Quarantine.Cause cause = Quarantine.Cause.valueOf(words[i]);
                versions.quarantines().add(key, new Quarantine(cause, Long.parseLong(words[i + 1]), 0, 0));
            }
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            throw new IOException("it is damaged: its line '" + line + "' is of no partition", e);
        }
    }

    /** Writes the file if a partition, its first version or a quarantine has come or gone; otherwise at most once a minute. */
    void saveIfDue(String catalogueId) throws IOException {
        Content content = content(catalogueId);
        if (!content.equals(written) || nextSave.passed()) {
            write(content);
        }
    }

    /** Writes the file now, for the broker's next start. */
    void save(String catalogueId) throws IOException {
        write(content(catalogueId));
    }

    private Content content(String catalogueId) {
        Map<PartitionKey, List<Quarantine>> quarantines =
                new HashMap<>(versions.quarantines().all());
        Set<PartitionKey> partitions = assignments.known();
        Set<PartitionKey> withVersion = Set.copyOf(versions.all().keySet());
        partitions.addAll(withVersion);
        // What only other brokers have named is read from their notices again.
        quarantines.keySet().retainAll(partitions);
        return new Content(catalogueId, partitions, withVersion, quarantines);
    }

    private void write(Content content) throws IOException {
        Map<PartitionKey, Long> seen = new HashMap<>(versions.all());
        if (!content.equals(written) || !seen.equals(writtenVersions)) {
            List<String> lines = new ArrayList<>();
            lines.add(CATALOGUE + content.catalogueId());
            for (PartitionKey key : content.partitions()) {
                lines.add(line(
                        key, seen.getOrDefault(key, 0L), content.quarantines().getOrDefault(key, List.of())));
            }
            file.write(lines);
        }
        written = content;
        writtenVersions = seen;
        nextSave = Deadline.in(SAVE_INTERVAL, ticker);
    }

    private static String line(PartitionKey key, long seenVersion, List<Quarantine> quarantines) {
        long seen = seenVersion;
        long found = seenVersion;
        StringBuilder others = new StringBuilder();
        for (Quarantine quarantine : quarantines) {
            boolean fitsTheColumns = quarantine.foundVersion() < quarantine.seenVersion();
            if (fitsTheColumns) {
                seen = Math.max(seen, quarantine.seenVersion());
                found = quarantine.foundVersion();
            } else {
                others.append(' ').append(quarantine.cause().name()).append(' ').append(quarantine.requiredVersion());
            }
        }
        return TextualId.of(key.topicId()) + " " + key.partition() + " " + seen + " " + found + others;
    }
}
