package dev.shelfmark.compat.model;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Replays random sequences on a subject. Thread-safe unless the sequences restart brokers. */
public final class ModelCheck {

    private final ModelSubject subject;
    private final SequenceGenerator.Features features;
    private final Map<KnownDifference, Long> differences = new EnumMap<>(KnownDifference.class);

    /**
     * Creates a check.
     *
     * @param restarts whether sequences restart brokers
     * @param staleLeaders whether the follower reports too; the leader must then allow no staleness
     */
    public ModelCheck(ModelSubject subject, boolean restarts, boolean staleLeaders) {
        this.subject = subject;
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
        List<Operation> smallest = Shrinker.shrink(
                sequence, less -> run(ignored -> {}).replay(less).isPresent());
        StringBuilder report = new StringBuilder("seed " + seed + ", shrunk to:\n");
        for (int i = 0; i < smallest.size(); i++) {
            report.append("  " + i + ": " + smallest.get(i) + "\n");
        }
        throw new AssertionError(report + run(ignored -> {}).replay(smallest).orElse(mismatch.get()));
    }

    private ModelRun run(Consumer<KnownDifference> met) {
        return new ModelRun(subject, !features.staleLeaders(), met);
    }

    private synchronized void count(KnownDifference difference) {
        differences.merge(difference, 1L, Long::sum);
    }

    /** How often each known difference has occurred. */
    public synchronized Map<KnownDifference, Long> differences() {
        return new EnumMap<>(differences);
    }
}
