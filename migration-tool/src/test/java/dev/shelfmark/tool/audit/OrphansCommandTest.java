package dev.shelfmark.tool.audit;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.servers.S3Server;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.audit.orphans.OrphanKind;
import dev.shelfmark.tool.bucket.Keys;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A fault of each kind between the catalogue and the storage, among much that is well or in flight. */
final class OrphansCommandTest {

    private static final Duration MONTH = Duration.ofDays(30);
    private static final Duration HOUR = Duration.ofHours(1);
    private static final String PREFIX = "tier/";
    private static final String KILOBYTE = "x".repeat(1_000);

    private final Path directory;
    private final Shell shell;

    @AutoClose
    private final S3Server s3;

    private final SegmentRecord whole = AuditFixture.finished(1, 0, 99);
    private final SegmentRecord incomplete = AuditFixture.finished(1, 100, 199);
    private final SegmentRecord empty = AuditFixture.finished(1, 200, 299);
    private final SegmentRecord deleted =
            AuditFixture.segment(DELETE_SEGMENT_FINISHED, 300, 399, Map.of(1, 300L), MONTH);
    private final SegmentRecord unknown = AuditFixture.finished(1, 400, 499);
    private final SegmentRecord unknownYoung = AuditFixture.finished(1, 500, 599);
    private final SegmentRecord uploading =
            AuditFixture.segment(COPY_SEGMENT_STARTED, 600, 699, Map.of(1, 600L), MONTH);
    private final SegmentRecord deleting =
            AuditFixture.segment(DELETE_SEGMENT_STARTED, 700, 799, Map.of(1, 700L), MONTH);
    private final SegmentRecord finishedJustNow =
            AuditFixture.segment(COPY_SEGMENT_FINISHED, 800, 899, Map.of(1, 800L), HOUR);
    private final SegmentRecord deletedJustNow =
            AuditFixture.segment(DELETE_SEGMENT_FINISHED, 900, 999, Map.of(1, 900L), HOUR);
    private AuditFixture orders;

    OrphansCommandTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        s3 = new S3Server(directory.resolve("bucket"));
        s3.pageSize = 3;
        shell = new Shell(directory);
        shell.registered();
        orders = AuditFixture.of(shell.store(), "orders", 7);
    }

    @BeforeEach
    void fill() {
        orders.put(whole, incomplete, empty, deleted, uploading, deleting, finishedJustNow, deletedJustNow);
        store(whole, MONTH, "log", "indexes", "rsm-manifest");
        store(incomplete, MONTH, "log", "rsm-manifest");
        store(deleted, MONTH, "log");
        store(unknown, MONTH, "log", "indexes");
        store(unknownYoung, HOUR, "log");
        store(uploading, MONTH, "log");
        store(deleting, MONTH, "indexes");
        store(deletedJustNow, MONTH, "log", "indexes", "rsm-manifest");
        s3.put(PREFIX + "readme.txt", "7 bytes", Shell.NOW.minus(MONTH));
        s3.put("elsewhere/" + key(unknown, "log"), "7 bytes", Shell.NOW.minus(MONTH));
    }

    @Test
    void aLayoutThatMatchesNoObjectIsRefused() throws IOException {
        Path listing = Files.writeString(
                directory.resolve("foreign.txt"),
                "2026-01-02 03:04:05 1000 AAAAAAAAAAEAAAAAAAAAAQ/7/AAAAAAAAAAEAAAAAAAAAAg/segment\n");
        Result result = shell.runConfigured("orphans --layout aiven --listing " + listing)
                .exits(2);
        assertThat(result.err())
                .contains("none of 1 objects matches the layout 'aiven'", "for example AAAAAAAAAAEAAAAAAAAAAQ/7/")
                .doesNotContain("no orphans found");
    }

    @Test
    void whatIsTooYoungToJudgeIsNotCalledClean() throws IOException {
        Path listing = Files.writeString(
                directory.resolve("young.txt"), "2026-01-02 03:04:05 1000 " + key(whole, "log") + "\n");
        Result result = orphans("--listing", listing.toString(), "--listed-at", "2000-01-01T00:00:00Z");
        assertThat(result.err()).contains("no orphans found among what is old enough to judge: ");
    }

    private String key(SegmentRecord segment, String file) {
        return "orders-" + TextualId.of(orders.key().topicId()) + "/7/" + Keys.offset(segment.startOffset()) + "-"
                + TextualId.of(segment.segmentId()) + "." + file;
    }

    private void store(SegmentRecord segment, Duration ago, String... files) {
        for (String file : files) {
            s3.put(PREFIX + key(segment, file), KILOBYTE, Shell.NOW.minus(ago));
        }
    }

    private Result orphans(String... more) {
        return shell.runConfigured(List.of("orphans --layout aiven --output csv"), more);
    }

    private Result inBucket(String... more) {
        return shell.runConfigured(
                List.of("orphans --layout aiven --output csv --s3-bucket bucket --s3-endpoint " + s3.endpoint()
                        + " --prefix " + PREFIX),
                more);
    }

    private void findsThePlanted(Result result) {
        assertThat(result.out().lines().skip(1).toList())
                .as(result.err())
                .satisfiesExactlyInAnyOrder(
                        line -> assertThat(line)
                                .startsWith("INCOMPLETE_SEGMENT," + Shell.CLUSTER + ",orders,7,"
                                        + TextualId.of(incomplete.segmentId()))
                                .contains("missing: indexes"),
                        line -> assertThat(line)
                                .startsWith("ROW_WITHOUT_OBJECT,")
                                .contains(TextualId.of(empty.segmentId())),
                        line -> assertThat(line)
                                .startsWith("OBJECT_OF_DELETED_SEGMENT,")
                                .contains(key(deleted, "log")),
                        line -> assertThat(line)
                                .startsWith("OBJECT_WITHOUT_ROW,")
                                .contains(key(unknown, "log")),
                        line -> assertThat(line)
                                .startsWith("OBJECT_WITHOUT_ROW,")
                                .contains(key(unknown, "indexes")));
        assertThat(result.exit()).isEqualTo(1);
        assertThat(result.err()).contains("2 x OBJECT_WITHOUT_ROW, 2,000 bytes", "1 objects of 7 bytes do not match");
    }

    @Test
    void aBucket() {
        Result result = inBucket();
        findsThePlanted(result);
        assertThat(s3.deleted).isEmpty();
        assertThat(result.terminal())
                .as("the summary comes last")
                .startsWith(result.out())
                .endsWith(result.err());
    }

    @Test
    void anObjectThatAnotherClusterNeedsIsNoLeak() {
        // Restored under another cluster's id over the same objects: one of the two has deleted what the other reads.
        for (String cluster : List.of("0000OEVBNTcwNTJENDM2Qg", "zzzzOEVBNTcwNTJENDM2Qg")) {
            shell.registered(cluster);
            new AuditFixture(
                            shell.store(),
                            new PartitionKey(cluster, orders.key().topicId(), 7),
                            "orders")
                    .put(AuditFixture.copy(whole, DELETE_SEGMENT_FINISHED, 0));
        }

        findsThePlanted(inBucket());
    }

    @Test
    void whatTheAwsCommandListed() throws IOException {
        DateTimeFormatter local =
                DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT).withZone(ZoneId.systemDefault());
        List<String> lines = new ArrayList<>();
        for (String key : s3.keys()) {
            Path file = s3.file(key);
            lines.add(local.format(Files.getLastModifiedTime(file).toInstant()) + "  " + Files.size(file) + " " + key);
        }
        Path listing = Files.write(directory.resolve("listing.txt"), lines);
        findsThePlanted(orphans("--listing", listing.toString(), "--prefix", PREFIX));
    }

    @Test
    void anInventory() throws IOException {
        List<String> lines = new ArrayList<>();
        for (String key : s3.keys()) {
            Path file = s3.file(key);
            if (key.startsWith(PREFIX)) {
                lines.add("\"bucket\",\"" + URLEncoder.encode(key, StandardCharsets.UTF_8) + "\",\"" + Files.size(file)
                        + "\",\"" + Files.getLastModifiedTime(file) + "\"");
            }
        }
        Path listing = Files.write(directory.resolve("inventory.csv"), lines);
        findsThePlanted(orphans("--listing", listing.toString()));
    }

    @Test
    void aListingWithoutTimesProvesNothingOfWhatIsMissing() throws IOException {
        List<String> lines = new ArrayList<>(List.of("key,size"));
        for (String file : List.of("log", "indexes", "rsm-manifest")) {
            lines.add(PREFIX + key(whole, file) + ",1000");
        }
        Path listing = Files.write(directory.resolve("keys.csv"), lines);
        Path nothing = Files.writeString(directory.resolve("nothing.txt"), "");
        for (Path each : List.of(listing, nothing)) {
            assertThat(orphans("--listing", each.toString()).exits(2).err())
                    .doesNotContain("no orphans found")
                    .contains("--listed-at")
                    .hasLineCount(1);

            Result dated = orphans("--listing", each.toString(), "--listed-at", Shell.NOW.toString())
                    .exits(1);
            assertThat(dated.out()).contains("ROW_WITHOUT_OBJECT", TextualId.of(empty.segmentId()));
        }
    }

    @Test
    void aListingThatIsNone() throws IOException {
        Path listing = Files.writeString(directory.resolve("listing.txt"), "total 12\n");
        assertThat(orphans("--listing", listing.toString()).exits(2).err())
                .contains("line 1 of the listing")
                .hasLineCount(1);
    }

    @Test
    void nothingIsDeletedButWhatWasListedAndStillIsSo() throws IOException {
        Path listed =
                Files.writeString(directory.resolve("leaks.csv"), inBucket().out());
        inBucket("--yes").exits(2);

        Result dry = inBucket("--delete", listed.toString());
        assertThat(dry.err()).contains("would delete 3 objects of 3,000 bytes; left 0 alone; --yes deletes them");
        assertThat(s3.deleted).isEmpty();

        orders.put(unknown);
        store(deleted, HOUR, "log");
        Result done = inBucket("--delete", listed.toString(), "--yes");
        assertThat(s3.deleted).isEmpty();
        assertThat(done.out()).contains("the catalogue needs it", "it was written again");

        store(deleted, MONTH, "log");
        Result again = inBucket("--delete", listed.toString(), "--yes").exits(0);
        assertThat(s3.deleted).containsExactly(PREFIX + key(deleted, "log"));
        assertThat(again.err()).contains("deleted 1 objects of 1,000 bytes; left 2 alone");
        assertThat(inBucket("--delete", listed.toString(), "--yes").out()).contains("it is gone already");
    }

    @Test
    void objectsOfATopicThatTheCatalogueNeverKnewAreLeftAlone() throws IOException {
        SegmentRecord others = AuditFixture.finished(1, 0, 99);
        String key = PREFIX + "orders-" + TextualId.of(new UUID(7, 7)) + "/0/00000000000000000000-"
                + TextualId.of(others.segmentId()) + ".log";
        s3.put(key, KILOBYTE, Shell.NOW.minus(MONTH));
        Result found = inBucket();
        assertThat(found.out().lines().filter(line -> line.contains(key)))
                .singleElement()
                .asString()
                .contains("never knew its topic");
        Path listed = Files.writeString(directory.resolve("leaks.csv"), found.out());

        Result kept = inBucket("--delete", listed.toString(), "--yes");
        assertThat(kept.out()).contains("never knew its topic", "--unknown-topics");
        assertThat(s3.deleted).hasSize(3).doesNotContain(key);

        assertThat(inBucket("--unknown-topics").err()).contains("is for --delete");
        inBucket("--delete", listed.toString(), "--yes", "--unknown-topics");
        assertThat(s3.deleted).hasSize(4).contains(key);
    }

    @Test
    void withoutTopicIdsInTheKeysOnlyObjectsOfRecordedSegmentsAreDeleted() throws IOException {
        String pattern = "{partition}/{offset}-{segmentId}.{file}";
        Path listed = Files.writeString(
                directory.resolve("leaks.csv"), byPattern(pattern).out());

        Result kept = byPattern(pattern, "--delete", listed.toString(), "--yes");
        assertThat(kept.out()).contains("the catalogue never knew its segment", "--unknown-topics");
        assertThat(s3.deleted).containsExactly(PREFIX + key(deleted, "log"));

        byPattern(pattern, "--delete", listed.toString(), "--yes", "--unknown-topics");
        assertThat(s3.deleted).hasSize(3).contains(PREFIX + key(unknown, "log"));
    }

    @Test
    void anObjectOutsideThePrefixIsLeftAlone() throws IOException {
        Path listed = Files.writeString(
                directory.resolve("leaks.csv"),
                "kind,key,size,lastModified\nOBJECT_WITHOUT_ROW,elsewhere/" + key(unknown, "log") + ",7,"
                        + Shell.NOW.minus(MONTH) + "\n");
        Result kept = inBucket("--delete", listed.toString(), "--yes");
        assertThat(kept.out()).contains("left alone: its key does not begin with --prefix");
        assertThat(s3.deleted).isEmpty();
    }

    @Test
    void aSegmentThatAnotherPartitionHasAsDeletedIsNeededAllTheSame() throws IOException {
        Path listed =
                Files.writeString(directory.resolve("leaks.csv"), inBucket().out());
        orders.put(unknown);
        AuditFixture.of(shell.store(), "zebras", 0).put(AuditFixture.copy(unknown, DELETE_SEGMENT_FINISHED, 0));

        Result done = inBucket("--delete", listed.toString(), "--yes");

        assertThat(done.out()).contains("left alone: the catalogue needs it");
        assertThat(s3.deleted).containsExactly(PREFIX + key(deleted, "log"));
    }

    @Test
    void aCatalogueThatIsEmptyAccusesNobody() throws IOException {
        Shell other = new Shell(Files.createDirectory(directory.resolve("other")));
        other.registered();
        Path listing = Files.writeString(
                directory.resolve("listing.txt"), "2026-01-01 00:00:00 12 " + key(unknown, "log") + "\n");
        Result result = other.runConfigured("orphans --layout aiven --listing " + listing)
                .exits(1);
        assertThat(result.err())
                .contains("holds no segment at all", "the right catalogue?")
                .hasLineCount(1);
    }

    @Test
    void missingRightsAreToldInOneLine() {
        s3.denying = true;
        assertThat(inBucket().exits(6).err())
                .contains("can't list in bucket bucket", "s3:ListBucket")
                .hasLineCount(1);
        assertThat(orphans().err()).contains("--bucket", "--listing").hasLineCount(1);
    }

    @Test
    void withoutALayoutNothingIsCompared() {
        for (String[] wrong : new String[][] {
            {}, {"--layout", "another"}, {"--layout", "{segmentId}/{file}"}, {"--layout", "aiven", "--files", "log"}
        }) {
            Result result = shell.runConfigured(
                            List.of("orphans --s3-bucket bucket --s3-region eu-central-1 --s3-endpoint "
                                    + s3.endpoint()),
                            wrong)
                    .exits(2);
            assertThat(result.err())
                    .contains(wrong.length == 0 || wrong[1].equals("another") ? "local-tiered-storage" : "--files")
                    .hasLineCount(1);
        }
    }

    private Result byPattern(String pattern, String... more) {
        return shell.runConfigured(
                List.of("orphans --output csv --layout " + pattern
                        + " --files log,indexes,rsm-manifest --s3-bucket bucket --s3-endpoint " + s3.endpoint()
                        + " --prefix " + PREFIX),
                more);
    }

    @Test
    void aPatternThatSaysWhatALayoutSaysFindsTheSame() {
        findsThePlanted(byPattern("{topic}-{topicId}/{partition}/{offset}-{segmentId}.{file}"));
        assertThat(OrphanKind.values()).hasSize(4);
    }
}
