package dev.shelfmark.tool.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.contentOf;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.servers.S3Server;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.zip.GZIPOutputStream;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Buckets that others wrote, as a directory and through S3's API. */
@ResourceLock(Resources.SYSTEM_PROPERTIES)
final class BucketTest {

    // Ids and a name with the characters that separate the parts of a key.
    private static final String TOPIC_ID = "-_-_AAAAAAAAAAAAAAA-_w";
    private static final String SEGMENT_ID = "-_-_AAAAAAAAAAAAAAAA-w";
    private static final String TOPIC = "orders-1-_.x-AAAAAAAAAAAAAAAAAAAAAA";
    private static final SegmentName NAME = new SegmentName(TextualId.parse(TOPIC_ID), 7, TextualId.parse(SEGMENT_ID));
    private static final String PATH = TOPIC + "-" + TOPIC_ID + "/7/00000000000000000010-" + SEGMENT_ID;
    private static final String MANIFEST = """
            {"version":"1","chunkIndex":{"type":"variable","transformedChunks":"","originalFileSize":4321,"new":[1]},
             "segmentIndexes":{"offset":{"position":0,"size":5},"transaction":null},
             "compression":true,"encryption":{"dataKey":"k1:%s","aad":"AA=="},
             "remoteLogSegmentMetadata":{"remoteLogSegmentId":{"topicIdPartition":{"topicId":"%s",
               "topicPartition":{"topic":"%s","partition":7}},"id":"%s"},
              "startOffset":10,"endOffset":19,"maxTimestampMs":77,"brokerId":3,"eventTimestampMs":88,
              "segmentLeaderEpochs":{"3":11,"5":12}}}""".formatted("k".repeat(700), TOPIC_ID, TOPIC, SEGMENT_ID);

    @TempDir
    private Path directory = Path.of("");

    @Command
    private static final class Options {
        @Mixin
        final BucketOptions bucket = new BucketOptions();
    }

    private static BucketOptions options(String arguments) {
        return CommandLine.populateCommand(new Options(), arguments.split(" ")).bucket;
    }

    private Path root() {
        return directory.resolve("tiered");
    }

    private Bucket open(String more) {
        return options("--bucket " + root() + " " + more).open();
    }

    private Path put(String key, String content) throws IOException {
        Path file = root().resolve(key);
        Files.createDirectories(file.resolveSibling(""));
        return Files.writeString(file, content);
    }

    private void upload(String path, String manifest) throws IOException {
        put(path + ".log", "log");
        put(path + ".indexes", "indexes");
        put(path + ".rsm-manifest", manifest);
    }

    private static List<StoredSegment> list(Bucket bucket) {
        List<StoredSegment> segments = new ArrayList<>();
        bucket.list(segments::add);
        return segments;
    }

    private static SegmentRecord only(Bucket bucket) throws UnreadableSegmentException {
        List<StoredSegment> segments = list(bucket);
        assertThat(segments).extracting(StoredSegment::name).containsExactly(NAME);
        RemoteLogSegmentMetadata described = bucket.describe(segments.get(0));
        assertThat(described.topicIdPartition().topic()).isEqualTo(TOPIC);
        return KafkaMapping.record(described);
    }

    private void unreadable(String options, String reason) {
        assertThatThrownBy(() -> only(open(options)))
                .isInstanceOf(UnreadableSegmentException.class)
                .hasMessageContaining(reason)
                .message()
                .hasSizeLessThan(1_100);
    }

    @Test
    void listsTheSegmentsDirectlyBelowThePrefix() throws Exception {
        upload("kafka/" + PATH, MANIFEST);
        upload("kafka/backup/" + PATH, MANIFEST);
        upload("kafka-2/" + PATH, MANIFEST);
        put("kafka/" + PATH + ".log \u001b+%.tmp", "between the objects of a segment");
        put("kafka/" + PATH.replace(SEGMENT_ID, "A".repeat(22)) + ".log", "same start offset, no manifest");
        put("kafka/" + PATH.replace(TOPIC_ID, "A".repeat(22)) + ".rsm-manifest", "topic of the same name, no log");
        Path link = Files.createSymbolicLink(directory.resolve("link"), root());
        try (S3Server s3 = new S3Server(root())) {
            s3.pageSize = 4;
            for (String where : List.of(link + " --prefix kafka/", "s3://tiered/kafka", "tiered --prefix kafka/")) {
                try (Bucket bucket = options("--bucket " + where + " --bucket-endpoint " + s3.endpoint())
                        .open()) {
                    assertThat(list(bucket))
                            .map(bucket::missing)
                            .as(where)
                            .containsExactlyInAnyOrder(
                                    List.of(), List.of("indexes", "rsm-manifest"), List.of("indexes", "log"));
                    List<StoredSegment> ofTopic = new ArrayList<>();
                    bucket.list(TOPIC, NAME.topicId(), ofTopic::add);
                    assertThat(ofTopic)
                            .hasSize(2)
                            .isSubsetOf(list(bucket))
                            .allMatch(segment -> segment.name().topicId().equals(NAME.topicId()));
                    assertThat(bucket.hint()).contains("'kafka/'", "'kafka-2/'", "'kafka/backup/'");
                    assertThatThrownBy(() -> bucket.delete("kafka/backup/" + PATH + ".log"))
                            .hasMessageContaining("not deleting");
                }
            }
            s3.archived.add("kafka-2/" + PATH + ".rsm-manifest");
            try (Bucket bucket = options("--bucket s3://tiered/kafka-2 --bucket-endpoint " + s3.endpoint())
                    .open()) {
                assertThatThrownBy(() -> only(bucket))
                        .isInstanceOf(UnreadableSegmentException.class)
                        .hasMessageContaining("archived");
            }
        }
    }

    @Test
    void aStorageMayListItsKeysInAnyOrder() throws Exception {
        for (int i = 10; i < 47; i++) {
            String path = PATH.replace(SEGMENT_ID, i + "A".repeat(20));
            upload(path, MANIFEST);
            upload(path.replace("/7/", "/8/"), MANIFEST);
        }
        try (S3Server s3 = new S3Server(root());
                Bucket bucket = options("--bucket s3://tiered --bucket-endpoint " + s3.endpoint())
                        .open()) {
            s3.pageSize = 50;
            s3.keyOrder = Comparator.comparing(key -> UUID.nameUUIDFromBytes(key.getBytes(StandardCharsets.UTF_8)));

            List<StoredSegment> segments = list(bucket);

            assertThat(segments)
                    .map(segment -> segment.files().size())
                    .hasSize(74)
                    .containsOnly(3);
            StoredSegment any = segments.get(0);
            assertThat(bucket.segmentOf(any.objects().get(0).key())).isEqualTo(any);
        }
    }

    @Test
    void aPrefixNeedNotEndWithASlash() throws Exception {
        upload("prod-" + PATH, MANIFEST);
        assertThat(only(open("--prefix prod-")).startOffset()).isEqualTo(10);
        unreadable("", "check --prefix");
    }

    @Test
    void aWrongPrefixOrLayoutGetsAHint() throws Exception {
        Files.createDirectories(root());
        assertThat(open("").hint()).isEqualTo("it is empty");
        for (int i = 0; i < 1_001; i++) {
            put("access-logs/" + i, "");
        }
        assertThat(open("").hint()).contains("do not match this --layout", "access-logs/0");
        upload("kafka/prod/" + PATH, MANIFEST);
        assertThat(list(open(""))).isEmpty();
        assertThat(open("--prefix kafak/").hint()).contains("--prefix 'kafka/prod/'");
    }

    @Test
    void wrongOptionsAreNeverIgnored() {
        assertThatThrownBy(() -> options("--inventory file").given()).hasMessageContaining("need --bucket");
        assertThatThrownBy(() -> options("--bucket ftp://b").open()).hasMessageContaining("must be s3://NAME");
        assertThatThrownBy(() -> options("--bucket s3://b/p --prefix q").open()).hasMessageContaining("either");
        assertThatThrownBy(() -> open("--layout mine")).hasMessageContaining("[aiven]");
        assertThatThrownBy(() -> open("--aiven-custom-metadata SIZE")).hasMessageContaining("REMOTE_SIZE");
    }

    @Test
    void anInventoryMayBeInAnyOrder() throws Exception {
        Files.createDirectories(root());
        Path file = directory.resolve("inventory.csv.gz");
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(file))) {
            for (String suffix : List.of(".log", ".rsm-manifest", ".indexes")) {
                for (String partition : List.of("%2F7%2F", "/8/")) {
                    String key = PATH.replace("/7/", partition) + suffix;
                    out.write(("\"tiered\",\"" + key + "\",\"5\",\"2026-05-03T10:15:30.000Z\"\n")
                            .getBytes(StandardCharsets.UTF_8));
                }
            }
        }
        assertThat(list(open("--inventory " + file)))
                .extracting(StoredSegment::size)
                .containsExactly(15L, 15L);
        Path edited = put("edited.csv", "\uFEFF\"tiered\",\"" + PATH + ".log\",\"5\",\"2026-05-03T10:15:30.000Z\"");
        assertThat(list(open("--inventory " + edited))).hasSize(1);
        Path other = put("other.csv", "key,size");
        assertThatThrownBy(() -> list(open("--inventory " + other))).hasMessageContaining("line 1 of");
    }

    @Test
    void anInventoryMayHaveBlankLinesButNoEndlessOne() throws Exception {
        Files.createDirectories(root());
        String line = "\"tiered\",\"" + PATH + ".log\",\"5\",\"2026-05-03T10:15:30.000Z\"\r\n";

        assertThat(list(open("--inventory " + put("blank.csv", line + "\r\n")))).hasSize(1);
        Path endless = put("endless.csv", line + "x".repeat(100_000));
        assertThatThrownBy(() -> list(open("--inventory " + endless)))
                .hasMessageContainingAll("endless.csv", "line 2 is longer than the limit of 65,536 characters");
    }

    @Test
    void aLayoutsNameMayHaveCapitals() {
        assertThat(SegmentLayout.named("Aiven")).isInstanceOf(AivenLayout.class);
    }

    @Test
    void aManifestOfManyChunksDescribesItsSegment() throws Exception {
        upload(PATH, MANIFEST.replace(":\"\",", ":\"" + "A".repeat(3_000_000) + "\","));
        SegmentRecord found = only(open(""));
        LeaderEpochs epochs = LeaderEpochs.of(new int[] {3, 5}, new long[] {11, 12});
        assertThat(found)
                .isEqualTo(SegmentRecord.builder(NAME.segmentId(), 10, 19, epochs)
                        .maxTimestampMs(77)
                        .sizeInBytes(4321)
                        .txnIndexEmpty(true)
                        .brokerId(3)
                        .eventTimestampMs(88)
                        .build());

        String transactions = MANIFEST.replace("null", "{\"size\":6}");
        upload(PATH, transactions);
        assertThat(only(open("")).txnIndexEmpty()).isFalse();
        for (String empty : List.of(
                transactions.replace("{\"size\":6}", "{\"size\":0}"),
                transactions.replace(":88", ":88,\"txnIdxEmpty\":true"))) {
            upload(PATH, empty);
            assertThat(only(open("")).txnIndexEmpty()).isTrue();
        }
    }

    /** Key, sizes, manifest and custom metadata are those of an upload by Aiven's plugin, at its commit 8fb15816. */
    @Test
    void readsAnEncryptedAndCompressedUploadOfTheRealPlugin() throws Exception {
        String path = "prod/eu-orders-1-_.x-" + TOPIC_ID + "/7/00000000000000000100-_--_AAAAAAAAAAAAAAAA-w";
        put(path + ".log", "x".repeat(293));
        put(path + ".indexes", "x".repeat(171));
        put(
                path + ".rsm-manifest",
                contentOf(getClass().getResource("aiven.rsm-manifest")).strip());
        byte[] custom = Base64.getDecoder()
                .decode("AwACwBkBCQlwcm9kL2V1LQJSUm9yZGVycy0xLV8ueC0tXy1fQUFBQUFBQUFBQUFBQUFBLV"
                        + "93LzcvMDAwMDAwMDAwMDAwMDAwMDAxMDAtXy0tX0FBQUFBQUFBQUFBQUFBQUEtdw==");

        Bucket bucket = open("--prefix prod/eu- --aiven-custom-metadata REMOTE_SIZE,OBJECT_PREFIX,OBJECT_KEY");

        assertThat(KafkaMapping.record(bucket.describe(list(bucket).get(0))))
                .returns(119L, SegmentRecord::endOffset)
                .returns(Map.of(2, 100L, 4, 110L), row -> row.leaderEpochs().toMap())
                .returns(282, SegmentRecord::sizeInBytes)
                .returns(false, SegmentRecord::txnIndexEmpty)
                .returns(CustomMetadata.of(custom), SegmentRecord::customMetadata);

        put(path + ".indexes", "x".repeat(170));
        assertThatThrownBy(() -> bucket.describe(list(bucket).get(0)))
                .hasMessage("its .indexes has 170 bytes, but its manifest says 171");
        put(path + ".log", "x".repeat(292));
        assertThatThrownBy(() -> bucket.describe(list(bucket).get(0)))
                .hasMessage("its .log has 292 bytes, but its manifest says 293");
    }

    @Test
    void aHostileManifestIsOnlyUnreadable() throws Exception {
        Map<String, String> reasons = new HashMap<>();
        reasons.put(MANIFEST.replace("\"1\"", '"' + "9".repeat(70_000) + '"'), "too long");
        reasons.put(MANIFEST.replace("\"1\"", "\"2\""), "version '2'");
        reasons.put("{\"version\":[" + "{},".repeat(1_000_000) + "{}]}", "too many");
        reasons.put("[".repeat(100_000), "too many");
        reasons.put("", "empty");
        reasons.put(MANIFEST.replace(":\"\",", ":\"AAAA\","), "transformedChunks");
        reasons.put("\0\0\0{zzzz", "not valid JSON");
        reasons.put(MANIFEST.substring(0, MANIFEST.length() - 1), "truncated");
        reasons.put(MANIFEST.replace("\"brokerId\":3", "\"brokerId\":99999999999"), "overflow");
        reasons.put(MANIFEST.replace(":19", ":9"), "end offset = 9");
        reasons.put(MANIFEST.replace(":10", ":11"), "brokers would look for it at");
        reasons.put(MANIFEST.replace("\"3\":11,\"5\":12", ""), "empty");
        reasons.put(MANIFEST.replace(SEGMENT_ID, "A".repeat(20) + "=="), "contradicts itself");
        reasons.put(MANIFEST.replace("4321", "-1"), "out of range");
        reasons.put(MANIFEST.replace(":7}", ":8}"), "does not match its key");
        for (String field :
                List.of("originalFileSize", "segmentIndexes", "id", "maxTimestampMs", "segmentLeaderEpochs")) {
            reasons.put(MANIFEST.replace('"' + field + '"', "\"other\""), "/" + field);
        }
        for (Map.Entry<String, String> hostile : reasons.entrySet()) {
            upload(PATH, hostile.getKey());
            unreadable("", hostile.getValue());
        }
        growToThreeGigabytes(PATH + ".rsm-manifest");
        unreadable("", "the limit is");
    }

    private void growToThreeGigabytes(String key) throws IOException {
        try (RandomAccessFile sparse = new RandomAccessFile(root().resolve(key).toFile(), "rw")) {
            sparse.setLength(3L << 30);
        }
    }

    @Test
    void customMetadataComesFromTheOptionOrFromAnotherRow() throws Exception {
        // The count, then the tag, size and value of each field: 300 as a zigzag varint, texts after their length + 1.
        CustomMetadata other =
                CustomMetadata.of(new byte[] {3, 0, 2, (byte) 0xD8, 4, 1, 3, 3, 'p', '/', 2, 4, 4, 'k', 'e', 'y'});
        Set<AivenCustomMetadata> all = EnumSet.allOf(AivenCustomMetadata.class);
        assertThat(AivenCustomMetadata.encode(all, 300, "p/", "key")).isEqualTo(other);
        upload("p/" + PATH, MANIFEST);
        CustomMetadata expected = AivenCustomMetadata.encode(all, 10 + MANIFEST.length(), "p/", PATH);
        assertThat(only(open("--prefix p --aiven-custom-metadata REMOTE_SIZE,OBJECT_PREFIX,OBJECT_KEY"))
                        .customMetadata())
                .isEqualTo(expected);

        Bucket unknown = open("--prefix p");
        assertThat(unknown.customMetadataWarning()).isPresent();
        unknown.inferFieldsFrom(other);
        assertThat(unknown.customMetadataWarning()).isEmpty();
        assertThat(only(unknown).customMetadata()).isEqualTo(expected);

        Bucket none = open("--prefix p --aiven-custom-metadata none");
        none.inferFieldsFrom(other);
        assertThat(only(none).customMetadata()).isNull();

        SegmentRecord row = only(none);
        assertThat(open("--prefix new/").find(NAME, TOPIC, row).files()).isEmpty();
        assertThat(open("--prefix new/")
                        .find(
                                NAME,
                                TOPIC,
                                row.toBuilder().customMetadata(expected).build())
                        .files())
                .as("uploaded before the prefix was changed")
                .hasSize(3);
    }
}
