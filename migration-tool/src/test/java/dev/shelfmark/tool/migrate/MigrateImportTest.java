package dev.shelfmark.tool.migrate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.memory.InMemoryAdministration;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.Tampering;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@code migrate} does before any broker depends on it. */
class MigrateImportTest extends MigratingCluster {
    MigrateImportTest(@TempDir Path directory) throws IOException {
        super(directory);
    }

    @Test
    void createsTheSchemaImportsAndContinuesWhereItEnded() throws IOException {
        assertThat(migrate("--import-only").exits(0).err())
                .contains("done: V1", "skipped events are in " + skipped, "4 partitions match")
                .contains(
                        "next: add the plugin to each broker's settings, and run 'shelfmark migrate' before any restart");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(skipped)))
                .isEqualTo("rw-------");
        assertThat(skipped).content().contains("FINISHED_WITHOUT_START");

        long before = shell.brokers.size();
        history.write(10);
        assertThat(migrate("--import-only").exits(0).err())
                .contains("reading " + (shell.brokers.size() - before) + " records");
        assertUntouched();
    }

    @Test
    void anOlderSchemaIsNotUpgradedUnderOtherClusters() {
        shell.provider.schemaVersion = 1;
        assertThat(migrate().exits(3).err()).contains("shelfmark upgrade-schema");
    }

    @Test
    void aGarbageRecordIsNamedAndSkippedOnRequest() {
        String record = "2:" + shell.brokers.upTo(Long.MAX_VALUE).ends().get(2);
        shell.brokers.write(2, "hello".getBytes(StandardCharsets.UTF_8));
        history.write(50);

        assertThat(migrate("--skip-record", "2:0").exits(4).err()).contains("--skip-record " + record);
        migrate("--skip-record", record).exits(0);
        rollback().exits(0);
        assertThat(marked()).as("the record has gone with the marker").isEmpty();
    }

    @Test
    void missingOffsetsAreCountedBeforeTheyCanBeAccepted() {
        shell.brokers.truncate(1, 5);
        shell.localStart(UUID.randomUUID(), "orders", 0, 104);

        assertThat(migrate().exits(1).err())
                .contains(
                        "the first 5 records of the topic were deleted",
                        "error: no segment is known for 104 tiered offsets: orders-0 (offsets 0 to 103). Do not restart",
                        "names no bucket")
                .endsWith("add --accept-missing-offsets 104\n");
        migrate("--accept-missing-offsets", "103").exits(1);
        assertUntouched();
        assertThat(migrate("--accept-missing-offsets", "104").exits(0).err()).contains("104 tiered offsets");
    }

    /** The log has 100 to 199 in epoch 3, and their segment is unknown. Epoch 4 had other records at those offsets. */
    @Test
    void aSegmentOfAnEpochThatTheLogNeverHadDoesNotHideMissingOffsets() {
        TopicIdPartition orders = new TopicIdPartition(Uuid.randomUuid(), 0, "orders");
        for (SegmentRecord segment : List.of(
                AuditFixture.finished(2, 0, 99),
                AuditFixture.finished(4, 100, 199),
                AuditFixture.finished(5, 200, 299))) {
            shell.brokers.report(
                    orders, segment, SegmentState.COPY_SEGMENT_STARTED, SegmentState.COPY_SEGMENT_FINISHED);
        }
        shell.logStart("orders", 0, 0, 2);
        shell.brokers.epochEnds.putAll(Map.of(2, 100L, 3, 200L, 5, 300L));
        shell.brokers.localStarts.put(orders, 300L);

        assertThat(migrate().exits(1).err()).contains("100 tiered offsets: orders-0 (offsets 100 to 199)");
        assertUntouched();
    }

    @Test
    void acceptedOffsetsCostAGroupNothingElse() {
        TopicPartition orders = new TopicPartition("orders", 0);
        shell.localStart(UUID.randomUUID(), "orders", 0, 104);
        shell.brokers.groups.commit("stopped", orders, 7);
        shell.brokers.groups.commit("running", orders, 9);
        shell.brokers.groups.commit("ahead", orders, 200);
        shell.brokers.groups.running.addAll(List.of("running", "ahead"));
        String accept = "--accept-missing-offsets=104";

        Result refused = migrate(accept).exits(1);
        assertThat(refused.err()).contains("Stop running now");
        assertUntouched();

        shell.runConfigured("migrate --import-only --bootstrap-server b:1 --accept-skipping running " + accept)
                .exits(0);
        assertThat(shell.brokers.groups.offset("stopped", orders)).isEqualTo(7);

        migrate(accept, "--accept-skipping=running").exits(0);
        assertThat(shell.brokers.groups.offset("stopped", orders)).isEqualTo(104);
        assertThat(shell.brokers.groups.offset("running", orders)).isEqualTo(9);
    }

    @Test
    void segmentsTieredDuringTheImportAreNotMissing() {
        TopicIdPartition busy = new TopicIdPartition(Uuid.randomUuid(), 0, "busy");
        shell.brokers.onDescribed = () -> {
            long start = shell.brokers.localStarts.getOrDefault(busy, 0L);
            RemoteLogSegmentId id = RemoteLogSegmentId.generateNew(busy);
            shell.brokers.write(new RemoteLogSegmentMetadata(id, start, start + 9, 5, 1, 6, 7, Map.of(0, start)));
            shell.brokers.write(new RemoteLogSegmentMetadataUpdate(
                    id, 8, Optional.empty(), RemoteLogSegmentState.COPY_SEGMENT_FINISHED, 1));
            shell.brokers.localStarts.put(busy, start + 10);
        };

        migrate("--import-only").exits(0);
    }

    @Test
    void aClusterThatWasRegisteredAsNewByMistakeIsImported() {
        shell.registered();

        assertThat(rollback().exits(1).err()).contains("never imported");
        assertThat(migrate().exits(0).err()).contains("4 partitions match");
    }

    /** Broker 1 has opened the catalogue of a cluster that was registered as new, and is frozen. The others have marked it as stopped. */
    private void registerWithADeafBroker() {
        shell.registered();
        shell.store().initCatalogueId(Shell.CLUSTER, "new");
        shell.store().putRegistration(Shell.CLUSTER, 1, BrokerRegistration.stopped(""));
        brokers.awaitAll(Shell.CLUSTER);
        brokers.deaf.add(1);
    }

    @Test
    void aMistakenInitIsUndoneOnlyWhenNoBrokerCanWriteToTheCatalogue() {
        registerWithADeafBroker();
        deadline = "1";

        assertThat(migrate("--import-only").exits(1).err()).contains("broker 1 may still write to the catalogue");
        assertThat(now().state()).isEqualTo(ClusterState.RECOVERING);

        brokers.deaf.clear();
        deadline = "60";
        migrate("--import-only").exits(0);
    }

    @Test
    void aMistakenInitIsNotUndoneIfABrokerWritesBeforeItPauses() {
        registerWithADeafBroker();
        shell.provider.beforeRecord = next -> {
            if (next.state() == ClusterState.RECOVERING) {
                tier();
                brokers.deaf.clear();
            }
        };

        assertThat(migrate().exits(1).err()).contains("has written to the catalogue in the meantime");
        assertThat(now().state()).isEqualTo(ClusterState.RECOVERING);
    }

    @Test
    void twoHistoriesAreNotMixed() {
        shell.registered();
        tier();
        assertThat(migrate().exits(1).err())
                .contains("registered as new", "Two clusters may share this id", "#metadata-is-missing");

        move(ClusterState.IMPORTING);
        assertThat(migrate().exits(1).err()).contains("did not come from an import");
    }

    @Test
    void highestOffsetsWithoutEventsMatterOnlyIfTheirTopicExists() {
        migrate("--import-only").exits(0);
        TopicIdPartition stranger = new TopicIdPartition(Uuid.randomUuid(), 0, "stranger");
        Tampering.withDeletedSegment(shell.provider.database, Shell.CLUSTER, stranger);
        migrate("--import-only").exits(0);

        shell.topic(KafkaMapping.uuid(stranger.topicId()), "stranger", -1);
        assertThat(migrate().exits(1).err()).contains("stranger-0, which has 0 segments but no events");

        Tampering.deleted(shell.provider.database, Shell.CLUSTER, stranger);
        migrate("--import-only").exits(0);
    }

    @Test
    void aSecondImportIsRefused() {
        shell.registered(ClusterState.IMPORTING);
        LoadClaim.Granted claim = (LoadClaim.Granted) new InMemoryAdministration(shell.provider.database)
                .claimLoad(Shell.CLUSTER, ClusterState.IMPORTING, "eve", Duration.ofSeconds(60));
        ScheduledExecutorService eve = Executors.newSingleThreadScheduledExecutor();
        try {
            var unused = eve.scheduleWithFixedDelay(claim.loader()::renew, 0, 20, TimeUnit.MILLISECONDS);
            assertThat(migrate().exits(1).err()).contains("is running, started by eve");
        } finally {
            eve.shutdownNow();
        }
    }

    @Test
    void topicThatIsMissingOrDeletesRecordsIsRefused() {
        shell.brokers.retentionMs = 1_000;
        assertThat(migrate().exits(1).err()).contains("retention.ms=1000", "Set both to -1");
        shell.brokers.cleanupPolicy = "compact,delete";
        assertThat(migrate().exits(1).err()).contains("cleanup.policy=compact,delete");
        shell.brokers = new MemoryBrokers(Shell.CLUSTER, 3);
        assertThat(migrate().exits(1).err()).contains("no topic", "shelfmark init");
        assertThat(shell.provider.database.clusters()).isEmpty();
    }

    @Test
    void aRehearsalOnlyWarnsOfTheTopicsRetention() {
        shell.brokers.retentionMs = Duration.ofDays(30).toMillis();

        assertThat(migrate("--import-only").exits(0).err())
                .contains("warning: the topic", "deletes old records", "4 partitions match");
    }

    @Test
    void truncatedOrRecreatedTopicIsRefused() {
        migrate("--import-only").exits(0);
        shell.brokers.described = Optional.of(shell.brokers.upTo(5));
        assertThat(migrate().exits(1).err()).contains("an earlier import read up to");

        shell.brokers = new MemoryBrokers(Shell.CLUSTER, 2);
        shell.brokers.metadataTopic().create(2, (short) 1);
        assertThat(migrate().exits(1).err()).contains("has been deleted and created again");
    }
}
