package dev.shelfmark.compat.model;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;

/** Replays random sequences on two brokers that share a catalogue. Thread-safe unless the sequences restart brokers. */
public final class ModelCheck {

    private final IntFunction<RemoteLogMetadataManager> start;
    private final RemoteLogMetadataManager[] brokers;
    private final SequenceGenerator.Features features;
    private final Map<KnownDifference, Long> differences = new EnumMap<>(KnownDifference.class);

    /**
     * Creates a check.
     *
     * @param start starts the manager of broker 0 or 1, and waits until it is ready
     * @param restarts whether sequences restart brokers
     * @param staleLeaders whether the follower reports too; the leader must then allow no staleness
     */
    public ModelCheck(IntFunction<RemoteLogMetadataManager> start, boolean restarts, boolean staleLeaders) {
        this.start = start;
        this.brokers = new RemoteLogMetadataManager[] {start.apply(0), start.apply(1)};
        this.features = new SequenceGenerator.Features(restarts, staleLeaders);
    }

    /**
     * Replays the sequence of a seed.
     *
     * @throws AssertionError on an unknown difference, with the shortest sequence that shows it
     */
    public void check(long seed) {
        List<Operation> sequence = SequenceGenerator.sequence(seed, features);
        Optional<String> mismatch = run(this::count).replay(sequence);
        if (mismatch.isEmpty()) {
            return;
        }
        List<Operation> smallest =
                shrink(sequence, less -> run(ignored -> {}).replay(less).isPresent());
        StringBuilder report = new StringBuilder("seed " + seed + ", shrunk to:\n");
        for (int i = 0; i < smallest.size(); i++) {
            report.append("  " + i + ": " + smallest.get(i) + "\n");
        }
        throw new AssertionError(report + run(ignored -> {}).replay(smallest).orElse(mismatch.get()));
    }

    /** Drops operations from a failing sequence until each one that remains is needed for the failure. */
    static List<Operation> shrink(List<Operation> failing, Predicate<List<Operation>> stillFails) {
        List<Operation> smallest = failing;
        for (int i = failing.size() - 1; i >= 0; i--) {
            List<Operation> less = new ArrayList<>(smallest);
            less.remove(i);
            if (stillFails.test(less)) {
                smallest = less;
            }
        }
        return smallest.size() < failing.size() ? shrink(smallest, stillFails) : smallest;
    }

    private ModelRun run(Consumer<KnownDifference> met) {
        return new ModelRun(brokers, start, !features.staleLeaders(), met);
    }

    private synchronized void count(KnownDifference difference) {
        differences.merge(difference, 1L, Long::sum);
    }

    /** How often each known difference has occurred. */
    public synchronized Map<KnownDifference, Long> differences() {
        return new EnumMap<>(differences);
    }
}
