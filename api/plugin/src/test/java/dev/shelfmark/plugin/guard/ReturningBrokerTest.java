package dev.shelfmark.plugin.guard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.BoundedReads;
import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.catalogue.CheckedServer;
import dev.shelfmark.catalogue.ReadCircuitBreaker.ReadPolicy;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.plugin.broker.LogDirectories;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.plugin.config.StateDirectory;
import dev.shelfmark.plugin.failover.Failover;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker that starts on a database that knows an earlier process of it. */
class ReturningBrokerTest {

    private static final ClusterRecord READY = new ClusterRecord("c", ClusterState.READY, 1, Instant.EPOCH, "ada", "");

    private static final Path NOWHERE = Path.of("no-such-directory");

    private final InMemoryCatalogueStore store = new InMemoryCatalogueStore(
            new InMemoryCatalogueStore.Database(Clock.systemUTC()), Retention.NONE, StoreListener.NONE);

    ReturningBrokerTest() {
        assertThat(store.administration().putCluster(READY)).isTrue();
        store.initCatalogueId("c", "catalogue");
    }

    private CoordinationState coordination() {
        return store.coordination("c").orElseThrow();
    }

    private static BrokerIdentity broker(int id) {
        return new BrokerIdentity("c", id, "new-" + id, Duration.ofHours(1));
    }

    private DatabaseCheck databaseCheck(CatalogueStore on, Path directory) {
        CheckedServer checkedServer = new CheckedServer(() -> 0);
        BoundedReads reads = new BoundedReads(
                on, checkedServer, Runnable::run, () -> new ReadPolicy(Duration.ofSeconds(5), Duration.ZERO, true));
        StateDirectory state = PluginEnvironment.SYSTEM.stateDirectory(directory, directory);
        LogDirectories logs = new LogDirectories(directory, 1);
        Failover failover = new Failover(
                "c",
                1,
                // The journal is written in the background, and would race with the removal of the directory.
                PluginEnvironment.SYSTEM.stateDirectory(NOWHERE, NOWHERE),
                logs,
                reads,
                () -> false,
                PluginEnvironment.SYSTEM);
        failover.attach(new SegmentCatalogue(
                reads, failover.guard(), CatalogueSettings.defaults(), CatalogueListener.NONE, Runnable::run));
        return new DatabaseCheck(on, broker(1), checkedServer, failover, state, logs, PluginEnvironment.SYSTEM);
    }

    @Test
    void aBrokerWithoutACheckpointPausesWhenAnotherBrokerReportsADifferentCatalogue(@TempDir Path directory) {
        DatabaseCheck databaseCheck = databaseCheck(store, directory);
        assertThat(databaseCheck.check(READY, 0)).isInstanceOf(Verdict.Admitted.class);

        Refusal refusal = new Refusal(Refusal.Kind.OTHER_CATALOGUE, "catalogue", Set.of("lost"), "it is another one");
        store.putRegistration(
                "c", 2, BrokerRegistration.NONE.withRefusal(new ProcessRefusal("2@host", Instant.now(), refusal)));

        assertThat(databaseCheck.check(READY, 0)).isEqualTo(new Verdict.Paused("broker 2 reports: it is another one"));
    }

    @Test
    void brokersStartingTogetherDoNotRespondForEachOthersPredecessors() {
        store.putRegistration("c", 1, BrokerRegistration.running("old-1", ""));
        OwnRegistration registration = new OwnRegistration(store, broker(1));
        DuplicateBrokerCheck first = new DuplicateBrokerCheck(broker(1), registration, () -> true, Ticker.SYSTEM);
        NewAddressCheck second = new NewAddressCheck(store, broker(2));

        registration.observe(coordination());
        assertThat(first.register("")).isEmpty();
        assertThat(second.ask(coordination().brokers())).containsExactly(1);
        registration.observe(coordination());
        assertThat(first.register("")).isEmpty();
        assertThat(coordination().broker(1).registration().askedBy()).isEqualTo("new-1");
    }

    @Test
    void aMissingCheckpointIsLogged(@TempDir Path anotherDirectory) {
        store.putBrokerRecord("c", new BrokerRecord(1, 1, BrokerStatus.NONE));
        PrintStream before = System.err;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
        try {
            assertThat(databaseCheck(store, anotherDirectory).check(READY, 0)).isInstanceOf(Verdict.Admitted.class);
        } finally {
            System.setErr(before);
        }

        assertThat(log.toString(StandardCharsets.UTF_8)).contains("has used the catalogue before", "log.dirs");
    }
}
