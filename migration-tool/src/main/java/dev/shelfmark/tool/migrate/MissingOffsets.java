package dev.shelfmark.tool.migrate;

import dev.shelfmark.tool.support.cluster.Coverage;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicIdPartition;

/** Finds offsets that brokers count as tiered, but for which the catalogue has no segment. */
final class MissingOffsets {

    private MissingOffsets() {}

    /**
     * Fails if more offsets are missing than the operator has accepted.
     *
     * @param catchUp imports what brokers have tiered in the meantime. Offsets count as missing only if they are
     *     missing both before and after it runs
     */
    static void requireNone(Migration run, Runnable catchUp) {
        Optional<Obstacle> missing = find(run, catchUp);
        if (missing.filter(Obstacle::blocks).isPresent()) {
            throw CommandException.refused(missing.orElseThrow().text());
        }
        missing.ifPresent(accepted -> run.progress.warning(accepted.text()));
    }

    /**
     * Returns an error if too many offsets are missing, a warning if the operator has accepted them, or empty if none
     * are missing.
     */
    static Optional<Obstacle> find(Migration run, Runnable catchUp) {
        Map<TopicIdPartition, Long> lastMissing = new HashMap<>();
        Coverage.gaps(run.kafka, run.store).forEach(gap -> lastMissing.merge(gap.partition(), gap.end(), Math::max));
        if (lastMissing.isEmpty()) {
            return Optional.empty();
        }
        catchUp.run();
        List<Coverage.Gap> gaps = Coverage.gaps(run.kafka, run.store).stream()
                .filter(gap -> gap.start() <= lastMissing.getOrDefault(gap.partition(), -1L))
                .toList();
        if (gaps.isEmpty()) {
            return Optional.empty();
        }
        long offsets =
                gaps.stream().mapToLong(gap -> gap.end() - gap.start() + 1).sum();
        String missing = "no segment is known for " + offsets + " tiered offsets: " + Coverage.describe(gaps);
        if (offsets <= run.options.acceptedMissing) {
            return Optional.of(Obstacle.warning(
                    Obstacle.Kind.MISSING_OFFSETS, missing, "You have accepted this with --accept-missing-offsets"));
        }
        return Optional.of(Obstacle.error(
                Obstacle.Kind.MISSING_OFFSETS,
                missing,
                "Do not restart any broker yet. First " + Migration.RECOVERY
                        + ". To continue without these offsets, add --accept-missing-offsets " + offsets));
    }
}
