package dev.shelfmark.tool.rollback;

import static dev.shelfmark.tool.AuditFixture.finished;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.support.log.Actor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A rollback names the objects that Kafka will never delete, and {@code clean} deletes these and no others afterwards. */
class RollbackLeftoversTest extends MigratedOrders {
    private final Path plan;

    RollbackLeftoversTest(@TempDir Path directory) throws IOException {
        super(directory);
        plan = directory.resolve("plan");
    }

    /** Without a locale, the names of the other topics cannot be those of folders. */
    private Result clean(String... more) {
        return shell.runConfigured(List.of("clean --topic orders --bootstrap-server broker:9092 --plan " + plan), more);
    }

    private void planAndApply(String... more) {
        clean(more).exits(0);
        clean("--yes").exits(0);
    }

    private boolean exists(SegmentRecord segment) {
        return Files.exists(object(segment, "rsm-manifest"));
    }

    private static List<String> leftovers(Result rollback) {
        return rollback.exits(0)
                .err()
                .lines()
                .filter(line -> line.contains("retired segment"))
                .toList();
    }

    private void retire(SegmentRecord row) {
        rows.put(row.toBuilder()
                .state(SegmentState.DELETE_SEGMENT_FINISHED)
                .brokerId(Actor.REPAIR)
                .finishedVersion(1)
                .build());
    }

    private static SegmentRecord earlierCopy() {
        return AuditFixture.segment(SegmentState.COPY_SEGMENT_FINISHED, 0, 9, Map.of(0, 0L), Duration.ofDays(31));
    }

    @Test
    void aSecondCopyFromAfterTheRehearsalIsNamedAndDeleted() throws IOException {
        nameTheBucket();
        List<SegmentRecord> kept = tierWithSecondCopies();
        assertThat(rollback("--prepare-only").exits(0).nextSteps())
                .singleElement()
                .asString()
                .containsSubsequence("'shelfmark clean'", "'shelfmark rollback --yes'");
        planAndApply();
        // The restart that precedes a rollback makes new leaders upload second copies.
        SegmentRecord copy = tier(AuditFixture.segment(
                SegmentState.COPY_SEGMENT_FINISHED, 40, 49, Map.of(0, 40L), Duration.ofMinutes(5)));

        assertThat(leftovers(rollback()))
                .singleElement()
                .asString()
                .contains("1 retired segment", "orders-0", "'shelfmark clean'");
        assertThat(leftovers(rollback())).hasSize(1);
        planAndApply();

        assertThat(exists(copy)).isFalse();
        try (Stream<Path> objects = Files.list(object(copy, "log").getParent())) {
            assertThat(objects).hasSize(3 * kept.size());
        }
        assertThat(kept).allMatch(this::exists);
        assertThat(leftovers(rollback())).isEmpty();
    }

    @Test
    void theRestOfAGivenUpSegmentGoesOnceItsKindIsNamed() throws IOException {
        nameTheBucket();
        List<SegmentRecord> kept = List.of(tier(0, 9), tier(20, 29));
        SegmentRecord givenUp = tier(10, 19);
        Files.delete(object(givenUp, "log"));
        retire(givenUp);
        shell.localStart(rows.key().topicId(), "orders", 0, 30);

        assertThat(leftovers(rollback("--accept-missing-offsets=10"))).hasSize(1);
        assertThat(clean().exits(0).err()).contains("shelfmark clean --include DAMAGED_SEGMENT", "would delete 0");
        planAndApply("--include", "DAMAGED_SEGMENT");

        assertThat(exists(givenUp)).isFalse();
        assertThat(kept).allMatch(this::exists);
    }

    @Test
    void theRetiredSegmentsOfADeletedTopicAreOrphans() throws IOException {
        nameTheBucket();
        SegmentRecord left = tier(0, 9);
        shell.brokers.topics.remove(orders.topicId());
        shell.brokers.logs.remove(orders);
        retire(left);

        assertThat(leftovers(rollback())).hasSize(1);
        planAndApply();

        assertThat(exists(left)).isFalse();
    }

    @Test
    void withoutTheBucketItNamesTheRetiredRows() {
        tier(0, 9);
        retire(tier(0, 9));

        assertThat(leftovers(rollback())).singleElement().asString().contains("may still have", "orders-0");
    }

    @Test
    void objectsStayUnlessACommandHasRetiredTheirRow() throws IOException {
        nameTheBucket();
        tier(0, 9);
        SegmentRecord deletedByBroker = tier(earlierCopy());
        rows.put(AuditFixture.copy(deletedByBroker, SegmentState.DELETE_SEGMENT_FINISHED, 0));
        SegmentRecord withoutRow = upload(earlierCopy());
        // Not even a plan from before the rollback lets them go.
        assertThat(clean("--include", "UNDELETED_SEGMENT").exits(0).err()).contains("would delete 6 objects");

        assertThat(leftovers(rollback())).isEmpty();
        assertThat(clean("--yes").exits(0).err()).contains("left out the objects of 2 segments", "deleted 0 objects");

        assertThat(List.of(deletedByBroker, withoutRow)).allMatch(this::exists);
    }

    @Test
    void aRetiredSegmentStaysIfTheMetadataTopicHasItLive() throws IOException {
        tier(0, 9);
        SegmentRecord copy = tier(0, 9);
        rollback().exits(0);
        // A database backup from after an earlier rollback can disagree with the topic like this.
        retire(copy);
        nameTheBucket();

        planAndApply();

        assertThat(exists(copy)).isTrue();
    }

    @Test
    void aRetiredCopyStaysOnceItsReplacementIsDamaged() throws IOException {
        nameTheBucket();
        SegmentRecord whole = tier(0, 19);
        SegmentRecord copy = tier(0, 9);
        rollback().exits(0);
        assertThat(clean().exits(0).err()).contains("would delete 3 objects");

        Files.delete(object(whole, "log"));
        clean("--yes", "--trust-bucket").exits(1);

        assertThat(exists(copy)).isTrue();
    }

    @Test
    void aQuarantineThatARepairHasEndedIsNoObstacle() throws IOException {
        nameTheBucket();
        tier(0, 19);
        for (int failure = 0; failure < 5; failure++) {
            rows.put(AuditFixture.copy(finished(0, 20, 29), SegmentState.DELETE_SEGMENT_FINISHED, 0));
        }
        SegmentRecord copy = tier(0, 9);
        // Broker 9 has gone for good, so nobody withdraws its notice.
        Quarantine ended = Quarantine.lostCommits(
                shell.store().listing().summary(rows.key()).version());
        QuarantineNotice notice =
                new QuarantineNotice(List.of(new QuarantinedPartition(rows.key(), "orders", ended)), 0, 0);
        shell.store().initCatalogueId(Shell.CLUSTER, "catalogue");
        String id = shell.store().coordination(Shell.CLUSTER).orElseThrow().catalogueId();
        shell.store()
                .putBrokerRecord(
                        Shell.CLUSTER,
                        new BrokerRecord(9, 1, BrokerStatus.of(id).withQuarantine(notice)));
        rollback().exits(0);

        planAndApply();

        assertThat(exists(copy)).isFalse();
    }

    /** No repair can rebuild a row in a bridged cluster, so a refusal of the whole run would never end. */
    @Test
    void aSegmentThatTheTopicLacksSparesOnlyItsOwnPartition() throws IOException {
        nameTheBucket();
        tier(0, 19);
        SegmentRecord copy = tier(0, 9);
        AuditFixture other = AuditFixture.of(shell.store(), "orders", 1);
        SegmentRecord otherCopy = upload(finished(0, 0, 9), 1);
        other.put(upload(finished(0, 0, 19), 1), otherCopy);
        shell.logStart("orders", 1, 0, 0);
        shell.localStart(rows.key().topicId(), "orders", 1, 20);
        rollback().exits(0);
        SegmentRecord unknown = upload(finished(0, 20, 29));

        assertThat(clean().exits(1).warnings()).anyMatch(warning -> warning.contains("left out orders-0"));
        clean("--yes").exits(1);

        assertThat(List.of(copy, unknown)).allMatch(this::exists);
        assertThat(object(otherCopy, 1, "log")).doesNotExist();
        assertThat(shell.runConfigured("check --topic orders --bootstrap-server broker:9092 --output json")
                        .exits(1)
                        .values("kind"))
                .contains("OUTDATED_ROWS");
    }

    @Test
    void aRetiredSegmentStaysIfAnotherClusterHasItsTopic() throws IOException {
        nameTheBucket();
        tier(0, 19);
        SegmentRecord copy = tier(0, 9);
        rollback().exits(0);
        clean().exits(0);
        shell.cluster(new ClusterRecord("restored", ClusterState.READY, 1, Shell.NOW, "bob", ""));
        new AuditFixture(shell.store(), new PartitionKey("restored", rows.key().topicId(), 0), "orders")
                .put(finished(0, 20, 29));

        clean("--yes").exits(0);

        assertThat(exists(copy)).isTrue();
    }

    @Test
    void nothingIsDeletedIfTheTopicIsMarkedAsOutdated() throws IOException {
        nameTheBucket();
        tier(0, 19);
        SegmentRecord copy = tier(0, 9);
        rollback().exits(0);
        clean().exits(0);
        migrate().exits(0);
        shell.cluster(
                new ClusterRecord(Shell.CLUSTER, ClusterState.BRIDGED, now().revision() + 1, Shell.NOW, "bob", ""));

        assertThat(clean("--yes").exits(1).err()).contains("nothing is deleted", "is out of date");

        assertThat(exists(copy)).isTrue();
    }

    @Test
    void nothingIsDeletedOnceAnotherMigrationHasMovedTheCluster() throws IOException {
        nameTheBucket();
        tier(0, 19);
        SegmentRecord copy = tier(0, 9);
        rollback().exits(0);
        clean().exits(0);
        ClusterRecord ready =
                new ClusterRecord(Shell.CLUSTER, ClusterState.READY, now().revision() + 1, Shell.NOW, "bob", "");
        shell.brokers.onTieredOffsets = () -> shell.cluster(ready);

        assertThat(clean("--yes").exits(1).err()).contains("is no longer bridged");

        assertThat(exists(copy)).isTrue();
    }
}
