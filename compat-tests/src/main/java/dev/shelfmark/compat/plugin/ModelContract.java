package dev.shelfmark.compat.plugin;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.compat.model.ModelCheck;
import dev.shelfmark.compat.model.ModelSubject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs the model check on the plugin. {@code -Dcompat.model.seed} sets the first seed, and
 * {@code -Dcompat.model.sequences} the number of sequences.
 */
@Timeout(300) // CPU-bound: half a minute, but several times that on a busy machine.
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

    /** Starts two plugins on a new cluster. */
    private ModelSubject twoBrokers(Map<String, ?> settings) {
        String cluster = newCluster();
        CatalogueRemoteLogMetadataManager[] brokers = {broker(cluster, 0, settings), broker(cluster, 1, settings)};
        return new ModelSubject() {
            @Override
            public CatalogueRemoteLogMetadataManager broker(int number) {
                return brokers[number];
            }

            @Override
            public void restart(int number) {
                brokers[number].close();
                brokers[number] = ModelContract.this.broker(cluster, number, settings);
            }
        };
    }

    private static void check(ModelCheck check, long firstSeed, int count) {
        // The plugin lets threads of unknown name wait only 500 ms for the store, which a busy machine may exceed.
        String name = Thread.currentThread().getName();
        Thread.currentThread().setName("kafka-rlm-copy-" + name);
        try {
            for (long seed = firstSeed; seed < firstSeed + count; seed++) {
                check.check(seed);
            }
        } finally {
            Thread.currentThread().setName(name);
        }
    }

    @Test
    @DisplayName("The leader answers from memory while leadership moves, brokers restart and caches are evicted")
    void leadershipMoves() {
        ModelSubject brokers = twoBrokers(Map.of());
        check(new ModelCheck(brokers, true, false), FIRST_SEED, count());
    }

    @Test
    @DisplayName("With no staleness allowed, a leader sees every write of a stale leader")
    void staleLeaders() {
        ModelSubject brokers = twoBrokers(Map.of("cache.leader.max.staleness.ms", "0"));
        check(new ModelCheck(brokers, false, true), FIRST_SEED + 100_000, count());
    }

    @Test
    @DisplayName("Concurrent partitions do not affect each other")
    void severalPartitions() throws Exception {
        ModelSubject brokers = twoBrokers(Map.of());
        ModelCheck check = new ModelCheck(brokers, false, false);
        List<Callable<Integer>> tasks = new ArrayList<>();
        for (int thread = 0; thread < 4; thread++) {
            long first = FIRST_SEED + 200_000 + thread * 10_000L;
            tasks.add(() -> {
                check(check, first, 1 + count() / 4);
                return 0;
            });
        }
        Concurrently.run(tasks);
    }
}
