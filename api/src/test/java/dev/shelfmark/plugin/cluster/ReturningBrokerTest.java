package dev.shelfmark.plugin.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.SeenVersions;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.cluster.BrokerProgress;
import dev.shelfmark.store.cluster.CatalogueProgress;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker that starts on a database that knows an earlier process of it. */
class ReturningBrokerTest {

    private final InMemoryCatalogueStore store = new InMemoryCatalogueStore(
            new InMemoryCatalogueStore.Database(Clock.systemUTC()), Retention.NONE, StoreListener.NONE);
    private final DuplicateBrokerGuard first = new DuplicateBrokerGuard("c", 1, "new-1", Duration.ofHours(1));

    ReturningBrokerTest() {
        store.begin("c", "catalogue");
    }

    private CatalogueProgress progress() {
        return store.progress("c").orElseThrow();
    }

    @Test
    void tooManyLostPartitionsToNameCloseTheCatalogue(@TempDir Path directory) {
        SeenVersions versions = new SeenVersions();
        RegressionGuard guard = new RegressionGuard("c", 1, versions, first, directory);
        ClusterRecord ready = new ClusterRecord("c", ClusterState.READY, 1, Instant.EPOCH, "ada", "");
        assertThat(guard.check(store, ready)).isEmpty();
        for (int partition = 0; partition <= 100; partition++) {
            versions.reported(new PartitionKey("c", new UUID(1, 1), partition), new SeenVersions.Seen(2, 0));
        }
        assertThat(guard.check(store, ready)).isEmpty();
        guard.count(store);
        assertThat(guard.check(store, ready).orElseThrow()).contains("101 partitions are lost");
    }

    @Test
    void brokersThatArriveTogetherDoNotAnswerForEachOthersPredecessors() {
        store.putPresence("c", 1, new BrokerProgress.Presence("old-1", ""));
        assertThat(first.check(store, progress())).isEmpty();
        assertThat(new DuplicateBrokerGuard("c", 2, "new-2", Duration.ofHours(1)).missing(store, progress()))
                .containsExactly(1);
        assertThat(first.check(store, progress())).isEmpty();
    }

    @Test
    void aCheckpointThatIsMissingIsNoticed(@TempDir Path anotherDirectory) {
        store.putProgress("c", new BrokerProgress(1, 1, BrokerProgress.Regression.NONE));
        RegressionGuard guard = new RegressionGuard("c", 1, new SeenVersions(), first, anotherDirectory);
        PrintStream before = System.err;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
        try {
            assertThat(guard.check(store, new ClusterRecord("c", ClusterState.READY, 1, Instant.EPOCH, "ada", "")))
                    .isEmpty();
        } finally {
            System.setErr(before);
        }
        assertThat(log.toString(StandardCharsets.UTF_8)).contains("the database knows broker 1", "log.dirs");
    }
}
