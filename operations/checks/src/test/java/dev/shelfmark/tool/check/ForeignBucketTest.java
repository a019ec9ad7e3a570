package dev.shelfmark.tool.check;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.servers.S3Server;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.finding.FindingType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;

/** A lost catalogue is recovered from a bucket that holds more, or other things, than a tidy plugin writes. */
@ResourceLock(Resources.SYSTEM_PROPERTIES)
@Tag("integration")
final class ForeignBucketTest extends TieredCluster {

    private static final String WITHOUT_BROKERS = "repair --yes --unknown-topics --cluster " + Shell.CLUSTER;

    ForeignBucketTest(@TempDir Path directory) throws IOException {
        super(directory);
    }

    @Test
    void aTopicThatWasCreatedAgainGetsOnlyItsOwnSegments() {
        AuditFixture former =
                new AuditFixture(shell.store(), new PartitionKey(Shell.CLUSTER, UUID.randomUUID(), 7), TOPIC);
        upload(former, segment(0, 99));
        upload(former, segment(100, 199));
        SegmentRecord own = upload(segment(0, 99));
        localStart(100);

        assertThat(repair(" --yes").exits(0).err()).contains("repaired 1", "is ready");

        assertThat(rows()).map(SegmentRecord::segmentId).containsExactly(own.segmentId());
    }

    @Test
    void topicsNamesTheRightPrefix() {
        shell.registered();
        whole(segment(0, 99));

        assertThat(offline("topics --prefix staging").exits(2).err()).contains("--prefix 'prod/'");
        offline("topics --prefix prod/").exits(0);
    }

    @Test
    void aPrefixThatIsNoFolderMustBeGiven() throws IOException {
        Path topic =
                object(orders, upload(segment(0, 99)), "log").resolve("../..").normalize();
        Files.move(topic, topic.resolveSibling("eu-" + topic.getFileName()));
        localStart(100);

        assertThat(repair(" --yes").exits(1).err())
                .contains("does not contain any segments", "such as prod/eu-orders-");
        assertThat(state()).isNull();

        assertThat(repair(" --yes --prefix prod/eu-").exits(0).err()).contains("repaired 1", "is ready");
    }

    @Test
    void anotherLayoutIsLeftOutOfACheckAndStopsEveryChange() {
        shell.registered();
        SegmentRecord first = row(segment(0, 99));
        row(segment(200, 299));
        localStart(300);
        // As Kafka's LocalTieredStorage names its files.
        write(
                bucket.resolve("prod/kafka-tiered-storage/orders-7-"
                        + TextualId.of(orders.key().topicId()) + "/00000000000000000000-"
                        + TextualId.of(first.segmentId()) + ".log"),
                new byte[1],
                MONTH_AGO);

        assertThat(kinds()).containsExactly("GAP", "NOT_EXAMINED");
        assertThat(check(" --trust-bucket").exits(1).out())
                .isEqualTo(check("").out())
                .contains("do not follow this --layout");
        assertThat(repair(" --yes --retire * --trust-bucket").exits(1).err()).contains("do not follow this --layout");
        assertThat(clean(" --trust-bucket").exits(1).err()).contains("do not follow this --layout");
        assertThat(rows()).hasSize(2).allMatch(SegmentRecord::finished);
    }

    @Test
    void hostileManifestAffectsOnlyItsSegment() throws IOException {
        List<UnaryOperator<String>> attacks = List.of(
                manifest -> manifest.replace("\"1\"", '"' + "9".repeat(70_000) + '"'),
                manifest -> "{\"version\":[" + "{},".repeat(1_000_000) + "{}]}",
                manifest -> "[".repeat(100_000),
                manifest -> manifest.replace("\"1\"", "\"\\u001b[2J\""),
                manifest -> manifest.replace(TOPIC, "../\\u0000"),
                manifest -> manifest.replace("\"partition\":7", "\"partition\":8"));
        upload(segment(0, 99));
        long start = 100;
        for (UnaryOperator<String> attack : attacks) {
            Path manifest = object(orders, upload(segment(start, start + 99)), "rsm-manifest");
            write(manifest, attack.apply(Files.readString(manifest)).getBytes(UTF_8), MONTH_AGO);
            start += 100;
        }
        upload(segment(start, start + 99));

        assertThat(repair(" --yes --each --wide" + LOSE).exits(0).terminal())
                .contains(attacks.size() + " x DAMAGED_SEGMENT", "is ready", "[2J")
                .doesNotContain("\u001b", "\0");

        assertThat(rows())
                .filteredOn(SegmentRecord::finished)
                .map(SegmentRecord::startOffset)
                .containsExactly(0L, start);
        assertThat(rows())
                .filteredOn(SegmentRecord::isGivenUpGap)
                .map(SegmentRecord::endOffset)
                .containsExactly(start - 1);
    }

    @Test
    void withoutBrokersAnArchivedSegmentStopsTheRecoveryUntilItIsRestoredOrGivenUp() {
        Path manifest = object(orders, upload(segment(0, 499)), "rsm-manifest");
        upload(segment(500, 599));
        try (S3Server s3 = new S3Server(bucket)) {
            s3.keyOrder = Comparator.comparing((String key) -> key.substring(key.lastIndexOf('.')) + key);
            s3.archived.add(bucket.relativize(manifest).toString());
            String repair = WITHOUT_BROKERS + " --bucket s3://bucket/prod/ --bucket-endpoint " + s3.endpoint();

            assertThat(shell.runConfigured(repair).exits(1).terminal())
                    .contains("1 x DAMAGED_SEGMENT", "is archived", LOSE);
            shell.runConfigured(repair + LOSE).exits(0);

            s3.archived.clear();
            shell.runConfigured(repair).exits(0);
            assertThat(rows()).map(SegmentRecord::startOffset).containsExactlyInAnyOrder(0L, 500L);
        }
    }

    /** A disaster interrupts uploads, so these do not stop the recovery. */
    @Test
    void withoutBrokersAPartitionOfIncompleteSegmentsIsNamedWhateverTheirAge() {
        upload(segment(0, 99), "log");
        upload(at(Shell.NOW, segment(100, 199)), "log");

        assertThat(offline(WITHOUT_BROKERS).exits(0).terminal())
                .contains("2 x DAMAGED_SEGMENT", "prod/orders-")
                .doesNotContain(FindingType.ORPHAN.name());
    }

    @Test
    void aSelectedTopicWithoutObjectsIsNotTakenForTheWholeCluster() {
        shell.registered();
        row(segment(0, 99));
        localStart(100);

        assertThat(repair(" --yes --topic " + TOPIC).exits(1).err())
                .contains("does not contain any segments of the selected topics", "--trust-bucket");
    }
}
