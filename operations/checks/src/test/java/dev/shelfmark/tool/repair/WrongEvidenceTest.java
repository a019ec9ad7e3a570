package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.TieredCluster;
import dev.shelfmark.tool.support.kafka.FetchProbe;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A copy's bucket, an outdated inventory or another format of objects must not make a command change anything. */
final class WrongEvidenceTest extends TieredCluster {

    WrongEvidenceTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        shell.store().initCatalogueId(Shell.CLUSTER, "id");
    }

    /** The bucket lacks the newest row's objects, and has a newer segment without a row in another topic. */
    private AuditFixture bucketOfARunningCopy() {
        whole(segment(0, 99));
        row(segment(100, 199));
        localStart(200);
        AuditFixture payments = AuditFixture.of(shell.store(), "payments", 0);
        shell.topic(payments.key().topicId(), "payments", -1);
        payments.put(upload(payments, segment(0, 99)));
        upload(payments, at(MONTH_AGO.plus(Duration.ofDays(1)), segment(100, 199)));
        shell.localStart(payments.key().topicId(), "payments", 0, 0);
        return payments;
    }

    @Test
    void noAdvisedOptionAddsTheRowsOfARunningCopy() {
        AuditFixture payments = bucketOfARunningCopy();
        shell.brokers.fetchResults = offset -> FetchProbe.Result.SERVED;

        assertThat(repair(" --yes").exits(1).err()).contains("lacks the newest", "--trust-bucket");
        assertThat(repair(" --yes --trust-bucket").exits(1).err()).contains("--retire orders");
        assertThat(repair(" --yes --trust-bucket --retire orders").exits(1).err())
                .contains("still serves");

        assertThat(payments.summary().liveSegments()).isOne();
    }

    @Test
    void theAdviceOfACheckThatTrustsTheBucketTrustsItToo() {
        whole(segment(0, 99));
        SegmentRecord lost = row(segment(100, 199));
        localStart(200);

        String advice = check(" --trust-bucket --columns command")
                .exits(1)
                .out()
                .lines()
                .filter(line -> line.startsWith("shelfmark repair"))
                .findFirst()
                .orElseThrow();

        repair(advice.substring("shelfmark repair".length()) + " --yes").exits(0);
        assertThat(state(lost)).isEqualTo(SegmentState.DELETE_SEGMENT_FINISHED);
    }

    @Test
    void checkAndCleanSayThatTheRestOfAGivenUpSegmentIsTooRecent() {
        whole(segment(0, 99));
        SegmentRecord lost = row(upload(at(Shell.NOW.minusSeconds(60), segment(100, 199)), "indexes", "rsm-manifest"));
        whole(at(Shell.NOW, segment(200, 299)));
        localStart(300);
        repair(" --yes --retire orders").exits(0);

        for (Shell.Result result : List.of(check(""), clean(" --include DAMAGED_SEGMENT"))) {
            assertThat(result.err()).containsIgnoringWhitespaces("does not delete them yet", "a lower --age");
        }

        String advised = " --include DAMAGED_SEGMENT --topic orders --age 0s";
        clean(advised).exits(0);
        clean(advised + " --yes").exits(0);
        assertThat(object(orders, lost, "indexes")).doesNotExist();
    }

    @Test
    void ifTheNewestSegmentIsReallyLostTheRowsAreAddedOnceItIsGivenUp() {
        AuditFixture payments = bucketOfARunningCopy();

        repair(" --yes --trust-bucket --retire orders").exits(0);

        assertThat(payments.summary().liveSegments()).isEqualTo(2);
    }

    @Test
    void ifTheNewestSegmentIsReallyLostAnotherTopicCanBeRepairedAlone() {
        AuditFixture payments = bucketOfARunningCopy();

        repair(" --yes --topic payments").exits(0);

        assertThat(payments.summary().liveSegments()).isEqualTo(2);
    }

    private List<String> inventoryLines() throws IOException {
        List<String> lines = new ArrayList<>();
        try (Stream<Path> files = Files.walk(bucket)) {
            for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
                lines.add("\"tiered\",\"%s\",\"%s\",\"%s\""
                        .formatted(bucket.relativize(file), Files.size(file), Files.getLastModifiedTime(file)));
            }
        }
        return lines;
    }

    private String inventory(List<String> lines) throws IOException {
        return " --inventory " + Files.write(directory.resolve("inventory.csv"), lines);
    }

    @Test
    void theLastWholeCopyIsNoDuplicateOfASegmentThatOnlyTheInventoryStillHas() throws IOException {
        SegmentRecord live = whole(segment(0, 99));
        SegmentRecord second = upload(segment(0, 99));
        whole(segment(100, 199));
        localStart(200);
        String inventory = inventory(inventoryLines());
        assertThat(clean(inventory).exits(0).err()).contains("would delete 3 objects");
        Files.delete(object(orders, live, "log"));

        clean(inventory + " --yes").exits(1);

        assertThat(object(orders, second, "log")).exists();
    }

    @Test
    void severalReportsInOneInventoryAreRefused() throws IOException {
        whole(segment(0, 99));
        localStart(100);
        List<String> lines = inventoryLines();
        lines.addAll(inventoryLines());

        assertThat(check(inventory(lines)).exits(2).err()).contains("line 4 of", "manifest.json");
    }

    @Test
    void anInventoryMayLackTheUploadsOfAWeekButNotOfAMonth() throws IOException {
        whole(segment(0, 99));
        String inventory = inventory(inventoryLines());
        whole(at(Shell.NOW.minus(Duration.ofDays(8)), segment(100, 199)));
        localStart(200);
        clean(inventory).exits(0);

        whole(segment(200, 299));
        localStart(300);

        assertThat(clean(inventory).exits(1).err()).contains("the newest report");
        check(inventory).exits(1);
    }

    @Test
    void anInventoryCannotShowThatNothingMoreIsInTheBucket() throws IOException {
        whole(segment(0, 99));
        String inventory = inventory(inventoryLines());

        assertThat(repair(" --yes" + LOSE + inventory).exits(2).err()).contains("leave out --inventory");
        assertThat(offline("repair --yes --unknown-topics --cluster " + Shell.CLUSTER + inventory)
                        .exits(2)
                        .err())
                .contains("leave out --inventory");
    }

    @Test
    void aRecoveryOfOneTopicWithoutBrokersDoesNotCountAsComplete() {
        whole(segment(0, 99));
        upload(segment(100, 199));
        String recover = "repair --yes --unknown-topics --cluster " + Shell.CLUSTER;

        assertThat(offline(recover + " --topic orders").exits(1).err()).contains("for all topics");
        assertThat(condition()).isEqualTo(CatalogueCondition.RECOVERY_UNFINISHED);

        offline(recover).exits(0);
        assertThat(condition()).isEqualTo(CatalogueCondition.RECOVERED);
    }

    private CatalogueCondition condition() {
        return shell.store().cluster(Shell.CLUSTER).orElseThrow().condition();
    }

    @Test
    void segmentsInIcebergTablesAreNotTakenForLost() {
        SegmentRecord segment = row(segment(0, 99));
        localStart(100);
        String table = "warehouse/default/orders/";
        for (int file = 0; file < 1_001; file++) {
            write(bucket.resolve(table + "data/" + file + ".parquet"), new byte[0], MONTH_AGO);
        }
        write(
                bucket.resolve(table + "metadata/" + TextualId.of(segment.segmentId()) + ".puffin"),
                new byte[1],
                MONTH_AGO);

        assertThat(check(" --trust-bucket").exits(1).out()).contains("NOT_EXAMINED", "do not follow this --layout");
        assertThat(repair(" --yes --trust-bucket --retire orders").exits(1).err())
                .contains("do not follow this --layout");

        assertThat(state(segment)).isEqualTo(COPY_SEGMENT_FINISHED);
    }
}
