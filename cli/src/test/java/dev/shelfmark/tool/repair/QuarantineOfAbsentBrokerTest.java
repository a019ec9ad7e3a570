package dev.shelfmark.tool.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.TieredCluster;
import dev.shelfmark.tool.check.finding.FindingType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Broker 2 quarantines a partition and is killed, so that it cannot withdraw the quarantine after a repair. */
final class QuarantineOfAbsentBrokerTest extends TieredCluster {

    private static final String ID = "catalogue";
    private static final String FORGET = "state forget-broker " + Shell.CLUSTER + " 2";
    private static final String ADVICE = "quarantine of broker 2 outlasts a repair, so start that broker";
    private static final String CAUSE = "its rows are incomplete or cannot be read";

    QuarantineOfAbsentBrokerTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        shell.store().initCatalogueId(Shell.CLUSTER, ID);
        shell.store().putRegistration(Shell.CLUSTER, 2, BrokerRegistration.running("2@prod", ""));
        whole(segment(0, 99));
        localStart(100);
        heartbeat(1, 1);
        heartbeat(2, 1);
        shell.brokers.registered.put(2, false);
        quarantine(Quarantine.DAMAGED);
    }

    private void quarantine(Quarantine quarantine) {
        announce(new QuarantineNotice(List.of(new QuarantinedPartition(orders.key(), TOPIC, quarantine)), 0, 0));
    }

    private void announce(QuarantineNotice notice) {
        BrokerStatus status = BrokerStatus.of(ID).withQuarantine(notice);
        shell.store().putBrokerRecord(Shell.CLUSTER, new BrokerRecord(2, 0, status));
    }

    private void letBroker2FallSilent() {
        shell.now = shell.now.plus(ClusterStatus.SILENCE);
        heartbeat(1, 1, shell.now);
    }

    private void assertTheUsualAdvice() {
        assertThat(check(" --only QUARANTINED").exits(1).err())
                .containsIgnoringWhitespaces(FindingType.QUARANTINED.advice() + " command: shelfmark repair");
    }

    @Test
    void theRepairAndEveryLaterVerdictNameTheBroker() {
        assertThat(repair(" --yes").exits(0).err()).containsIgnoringWhitespaces("verified 1 partition", ADVICE);

        assertThat(check("").exits(1).out()).contains(CAUSE + "; broker 2 has reported this, and is now down");
        for (String command : List.of("check", "check --quick", "state", "explain orders", "rollback --dry-run")) {
            assertThat(shell.runConfigured(command + BROKERS).terminal())
                    .as(command)
                    .containsIgnoringWhitespaces(ADVICE, "'shelfmark " + FORGET + "'");
        }
    }

    @Test
    void theAdvisedCommandEndsTheQuarantine() {
        repair(" --yes").exits(0);
        letBroker2FallSilent();
        assertThat(check("").exits(1).err())
                .containsIgnoringWhitespaces("'kafka-cluster.sh unregister --id 2'", "'shelfmark " + FORGET + "'");

        shell.brokers.registered.remove(2);
        shell.runConfigured(FORGET + " --yes" + BROKERS).exits(0);

        check("").exits(0);
    }

    @Test
    void withoutKafkaTheHeartbeatsTell() {
        letBroker2FallSilent();

        assertThat(shell.runConfigured("segments").exits(1).err()).containsIgnoringWhitespaces(ADVICE);
    }

    @Test
    void theQuarantinesThatTheBrokerCouldNotListOutlastARepairToo() {
        announce(new QuarantineNotice(List.of(), 3, 0));

        assertThat(check("").exits(1).err()).containsIgnoringWhitespaces(ADVICE);
    }

    @Test
    void aRunningBrokerWithdrawsItsQuarantineItself() {
        shell.brokers.registered.put(2, true);

        assertTheUsualAdvice();
    }

    @Test
    void aQuarantineThatEndsAtAVersionNeedsNoBroker() {
        quarantine(Quarantine.lostCommits(3_000_000_000L));
        assertTheUsualAdvice();

        repair(" --yes").exits(0);

        check("").exits(0);
    }
}
