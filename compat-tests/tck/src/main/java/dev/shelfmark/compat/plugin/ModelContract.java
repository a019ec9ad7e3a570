package dev.shelfmark.compat.plugin;

import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.compat.model.ModelCheck;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Runs the model check on the plugin. {@code -Dcompat.model.seed} sets the first seed, and
 * {@code -Dcompat.model.sequences} the number of sequences.
 */
@DisplayName("Model check: every answer equals Kafka's, or differs in a known and verified way")
public abstract class ModelContract extends PluginContract {

    private static final long FIRST_SEED = Long.getLong("compat.model.seed", 1);
    private static final int SEQUENCES = Integer.getInteger("compat.model.sequences", 0);

    /** How many sequences each test replays; a fast store can afford more. */
    protected int sequences() {
        return 6;
    }

    private int count() {
        return SEQUENCES > 0 ? SEQUENCES : sequences();
    }

    private static void check(ModelCheck check, long firstSeed, int count) {
        LongStream.range(firstSeed, firstSeed + count).forEach(check::check);
    }

    @Test
    @DisplayName("The leader answers from memory while leadership moves, brokers restart and caches are evicted")
    void leadershipMoves() {
        check(new ModelCheck(this::broker, true, false), FIRST_SEED, count());
    }

    @Test
    @DisplayName("With no staleness allowed, a leader sees every write of a stale leader")
    void staleLeaders() {
        check(new ModelCheck(id -> broker(id, NO_STALENESS), false, true), FIRST_SEED + 100_000, count());
    }

    @Test
    @DisplayName("Concurrent partitions do not affect each other")
    void severalPartitions() throws Exception {
        ModelCheck check = new ModelCheck(this::broker, false, false);
        Concurrently.run(4, thread -> check(check, FIRST_SEED + 200_000 + thread * 10_000L, 1 + count() / 4));
    }
}
