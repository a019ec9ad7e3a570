package dev.shelfmark.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.servers.LocalPostgres;
import dev.shelfmark.servers.PostgresStandby;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long-plugin")
final class PostgresStandbyTest {

    @Test
    void eachFailoverLosesOnlyWhatWasNotReplicated() {
        SkippedBackEnds.abortIfNamed("postgres");
        try (LocalPostgres primary = LocalPostgres.startTemporary();
                PostgresStandby standby = new PostgresStandby(primary)) {
            primary.execute("postgres", "create table note (fate text)");
            for (int failover = 0; failover < 3; failover++) {
                primary.execute("postgres", "insert into note values ('kept')");
                String position = standby.primaryPosition();
                Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> standby.hasReplayed(position));
                standby.stopReplication();
                primary.execute("postgres", "insert into note values ('lost')");
                standby.replacePrimary();
                standby.promote();
            }
            assertThat(primary.query("postgres", "select fate from note")).containsExactly("kept", "kept", "kept");
        }
    }
}
