package dev.shelfmark.plugin.guard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.ClusterState.SourceOfTruth;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.DatabaseServer;
import dev.shelfmark.store.cluster.RepairLock;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A broker has seen revision 5 of the catalogue "ours", which replaced "older", at the address "db". */
class AdmissionRulesTest {

    private static CatalogueCheckpoint seen(SourceOfTruth source) {
        return new CatalogueCheckpoint("ours", Set.of("older"), source, 5, "db", 10, "disk", "");
    }

    private static CoordinationState catalogue(String id, BrokerRecord... brokers) {
        Set<String> replaces = id.equals("repaired") ? Set.of("ours") : Set.of();
        return new CoordinationState(id, replaces, List.of(brokers), RepairLock.NONE, DatabaseServer.UNKNOWN);
    }

    @ParameterizedTest
    @CsvSource({
        "CATALOGUE, ours,     READY,     5, db,        Admit",
        "CATALOGUE, ours,     READY,     4, db,        PauseCluster",
        "CATALOGUE, ours,     READY,     4, elsewhere, PauseAlone",
        "CATALOGUE, ours,     IMPORTING, 4, db,        PauseCluster",
        "CATALOGUE, older,    READY,     9, db,        PauseCluster",
        "CATALOGUE, another,  READY,     9, db,        PauseAlone",
        "CATALOGUE, repaired, READY,     1, db,        Admit",
        "TOPIC,     ours,     IMPORTING, 4, db,        Admit",
        "TOPIC,     ours,     READY,     4, db,        PauseCluster",
        "TOPIC,     another,  IMPORTING, 1, db,        Admit",
        "TOPIC,     another,  READY,     1, db,        PauseCluster"
    })
    void onlyTheSameCatalogueOrItsAcceptedSuccessorIsAdmitted(
            SourceOfTruth source, String id, ClusterState state, long revision, String address, String expected) {
        ClusterRecord cluster = new ClusterRecord("c", state, revision, Instant.EPOCH, "ada", "");
        Observation now = new Observation(cluster, catalogue(id), address, 0, Instant.EPOCH);

        assertThat(AdmissionRules.admit(seen(source), now).getClass().getSimpleName())
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "ours,     10, disk,         false",
        "ours,     12, disk,         true",
        "ours,     12, '',           true",
        "ours,     12, another-disk, false",
        "repaired, 12, disk,         false"
    })
    void disksAreAnOlderCopyIfTheSameDirectoryHasCountedFurther(
            String id, long storedCounter, String lastDirectory, boolean isOlder) {
        BrokerRecord stored =
                new BrokerRecord(1, storedCounter, BrokerStatus.NONE, BrokerRegistration.stopped(lastDirectory));

        assertThat(AdmissionRules.hasOlderDisks(1, seen(SourceOfTruth.CATALOGUE), catalogue(id, stored)))
                .isEqualTo(isOlder);
    }
}
