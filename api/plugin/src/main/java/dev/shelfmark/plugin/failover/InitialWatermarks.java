package dev.shelfmark.plugin.failover;

import dev.shelfmark.plugin.broker.LocalLogs;
import dev.shelfmark.plugin.config.StateDirectory;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** Finds the watermarks of a broker without an intact journal: one that was upgraded, or whose file is lost. */
final class InitialWatermarks {

    /**
     * Release 0.2 has a line for each partition: topic id, partition, the version that it has seen, and the one that it found
     * last, which is lower after a rollback. The cause and the ending version of each other quarantine follow.
     */
    private static final String FILE_OF_RELEASE_0_2 = "shelfmark-partitions-checkpoint";

    private InitialWatermarks() {}

    /**
     * Returns what Kafka's own files and the checkpoint of release 0.2 show.
     *
     * @throws IOException if one of these cannot be read
     */
    static Map<PartitionKey, Watermark> read(
            StateDirectory directory, String clusterId, String catalogueId, Instant now) throws IOException {

        if (!directory.exists() || catalogueId.equals(Failover.NO_CATALOGUE)) {
            return Map.of();
        }
        Map<PartitionKey, Watermark> watermarks = new HashMap<>();
        for (LocalLogs.TieredLog log : LocalLogs.tiered(directory.path())) {
            watermarks.put(new PartitionKey(clusterId, log.topicId(), log.partition()), watermarkOf(log, now));
        }
        Optional<List<String>> checkpoint =
                directory.read(FILE_OF_RELEASE_0_2).filter(lines -> lines.contains("catalogue " + catalogueId));
        for (String line : checkpoint.orElse(List.of())) {
            String[] words = line.split(" ", -1);
            if (words.length < 4) {
                continue;
            }
            try {
                PartitionKey key = new PartitionKey(clusterId, TextualId.parse(words[0]), Integer.parseInt(words[1]));
                Watermark ofLog = watermarks.getOrDefault(key, Watermark.NONE);
                long minVersion = Math.max(ofLog.minVersion(), minVersion(words));
                watermarks.put(key, new Watermark(minVersion, ofLog.offsets(), ofLog.raisedAtSeconds()));
            } catch (IllegalArgumentException e) {
                throw new IOException(
                        FILE_OF_RELEASE_0_2 + " beside it is damaged: '" + line + "' names no partition", e);
            }
        }
        return watermarks;
    }

    /** Without the offset's epoch, the watermark still asks for a partition that has had a commit. */
    private static Watermark watermarkOf(LocalLogs.TieredLog log, Instant now) {
        NavigableMap<Integer, Long> offsets = new TreeMap<>();
        log.epoch().ifPresent(epoch -> offsets.put(epoch, log.lastRemoteOffset()));
        return new Watermark(1, offsets, now.getEpochSecond());
    }

    /** A quarantined partition stays behind until it has the version that would have ended its quarantine. */
    private static long minVersion(String[] words) {
        long seen = Long.parseLong(words[2]);
        long minVersion = Long.parseLong(words[3]) < seen ? Generations.firstVersionAfter(seen) : seen;
        for (int i = 5; i < words.length; i += 2) {
            minVersion = Math.max(minVersion, Long.parseLong(words[i]));
        }
        return minVersion;
    }
}
