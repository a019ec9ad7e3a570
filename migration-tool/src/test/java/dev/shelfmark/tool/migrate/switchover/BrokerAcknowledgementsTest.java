package dev.shelfmark.tool.migrate.switchover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.migrate.ImportFixture;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** One broker of three holds up a cutover, whether it is the first, the last or the one in between. */
@ParameterizedClass
@ValueSource(ints = {1, 2, 3})
final class BrokerAcknowledgementsTest {

    private final MemoryBrokers kafka = new MemoryBrokers(ImportFixture.CLUSTER, 1);
    private final Migration run;
    private final BrokerAcknowledgements acknowledgements;
    private final int straggler;
    private long beats;

    BrokerAcknowledgementsTest(int straggler) {
        this.straggler = straggler;
        kafka.registered = new TreeMap<>(Map.of(1, true, 2, true, 3, true));
        run = new ImportFixture(kafka, Path.of("")).migration(kafka);
        acknowledgements = new BrokerAcknowledgements(run, Switchover.Route.TO_THE_CATALOGUE);
    }

    private void beat(int broker, ClusterRecord acknowledged) {
        run.store()
                .heartbeat(new BrokerHeartbeat(
                        ImportFixture.CLUSTER,
                        broker,
                        "process",
                        ++beats,
                        BrokerHeartbeat.Mode.BRIDGE,
                        "1.0",
                        acknowledged.state(),
                        acknowledged.revision(),
                        Duration.ofHours(1),
                        Instant.EPOCH,
                        ""));
    }

    private void othersBeat() {
        IntStream.of(1, 2, 3)
                .filter(id -> id != straggler)
                .forEach(id -> beat(id, run.state().record()));
    }

    private Set<Integer> objectors() {
        acknowledgements.poll();
        othersBeat();
        return acknowledgements.objections(run.state().record()).keySet();
    }

    @Test
    void withoutThePluginOrWithoutANewHeartbeatOrWhileItIsDown() {
        assertThat(objectors()).containsExactly(straggler);

        beat(straggler, run.state().record());
        assertThat(objectors()).containsExactly(straggler);

        kafka.registered.put(straggler, false);
        assertThat(objectors()).containsExactly(straggler);

        run.options().absent.add(straggler);
        assertThat(objectors()).isEmpty();
    }

    @Test
    void untilItHasAcknowledgedTheDrainOrItsLeaseHasExpired() {
        beat(straggler, run.state().record());
        run.state().move(ClusterState.DRAINING_TO_READY, "test");
        othersBeat();
        Runnable await = () -> acknowledgements.await(run.state().record(), Deadline.in(Duration.ZERO));

        assertThatThrownBy(await::run).hasMessageContaining("broker " + straggler + " has not acknowledged");

        kafka.registered.put(straggler, false);
        assertThatThrownBy(await::run).hasMessageContaining("broker " + straggler + " is down or frozen");
    }
}
