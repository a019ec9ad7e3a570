package dev.shelfmark.tool.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.azure.core.util.BinaryData;
import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import com.azure.storage.blob.models.AccessTier;
import com.azure.storage.blob.sas.BlobContainerSasPermission;
import com.azure.storage.blob.sas.BlobServiceSasSignatureValues;
import com.azure.storage.common.StorageSharedKeyCredential;
import dev.shelfmark.servers.AzuriteServer;
import dev.shelfmark.servers.S3Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;

/** Runs the contract on every storage. */
@Tag("integration")
@ResourceLock(Resources.SYSTEM_PROPERTIES)
final class ObjectStoragesTest {

    @TempDir
    private static Path directory = Path.of("");

    @Nested
    class Directory extends ObjectStorageContract {

        @Override
        ObjectStorage open() {
            return new DirectoryStorage(directory.resolve("share"));
        }

        @Override
        ObjectStorage openMissing() {
            return new DirectoryStorage(directory.resolve("missing"));
        }

        @Override
        void put(String key, String content) throws IOException {
            Path file = directory.resolve("share").resolve(key);
            Files.createDirectories(file.resolveSibling(""));
            Files.writeString(file, content);
        }

        /** Only root may enter it, but tests may run as root: a file in it shows whether it was entered. */
        @Test
        void skipsTheFileSystemsOwnFolder() throws IOException {
            put("lost+found/#12", "");

            assertThat(open().list("").map(StoredObject::key)).doesNotContain("lost+found/#12");
            assertThat(open().folders("")).doesNotContain("lost+found/");
        }
    }

    @Nested
    class S3 extends ObjectStorageContract {
        @AutoClose
        private final S3Server server = new S3Server(directory.resolve("s3/tiered"));

        @Override
        ObjectStorage open() {
            server.pageSize = 3;
            return new S3Bucket("tiered", null, server.endpoint(), S3Bucket.Addressing.PATH);
        }

        @Override
        ObjectStorage openMissing() {
            return new S3Bucket("missing", null, server.endpoint(), S3Bucket.Addressing.PATH);
        }

        @Override
        void put(String key, String content) {
            server.put(key, content, Instant.now());
        }
    }

    @Nested
    class S3Express extends ObjectStorageContract {
        private static final String NAME = "tiered--euc1-az1--x-s3";
        private static final String WITHOUT_SESSIONS = "aws.disableS3ExpressAuth";

        @AutoClose
        private final S3Server server = new S3Server(directory.resolve("express/" + NAME));

        /** S3Proxy does not know the sessions of directory buckets. */
        @BeforeAll
        void signEachRequest() {
            System.setProperty(WITHOUT_SESSIONS, "true");
        }

        @AfterAll
        void resetSigning() {
            System.clearProperty(WITHOUT_SESSIONS);
        }

        @Override
        ObjectStorage open() {
            server.pageSize = 3;
            server.listsFoldersOnly = true;
            return new S3Bucket(NAME, null, server.endpoint(), S3Bucket.Addressing.VIRTUAL);
        }

        @Override
        ObjectStorage openMissing() {
            return new S3Bucket("missing-" + NAME, null, server.endpoint(), S3Bucket.Addressing.VIRTUAL);
        }

        @Override
        void put(String key, String content) {
            server.put(key, content, Instant.now());
        }
    }

    @Nested
    class Google extends ObjectStorageContract {
        @AutoClose
        private final GoogleStandIn server = new GoogleStandIn();

        @Override
        ObjectStorage open() {
            return new GoogleBucket("tiered", server.endpoint());
        }

        @Override
        ObjectStorage openMissing() {
            return new GoogleBucket("missing", server.endpoint());
        }

        @Override
        void put(String key, String content) {
            server.objects.put(key, content);
        }

        @Test
        void aChangeOfTheStorageClassDoesNotMakeAnObjectNew() {
            put("old", "");

            assertThat(open().list("old"))
                    .extracting(StoredObject::lastModified)
                    .containsExactly(server.created);
        }

        @Test
        void repeatsAThrottledRequest() {
            put("throttled", "");
            server.throttleNext.set(true);

            assertThat(open().list("throttled")).hasSize(1);
            assertThat(server.throttleNext).isFalse();
        }
    }

    @Nested
    @Tag("long-commands")
    class Azure extends ObjectStorageContract {
        @AutoClose
        private final AzuriteServer server = new AzuriteServer();

        private final BlobContainerClient container = new BlobServiceClientBuilder()
                .endpoint(server.endpoint().toString())
                .credential(new StorageSharedKeyCredential(AzuriteServer.ACCOUNT, AzuriteServer.KEY))
                .buildClient()
                .createBlobContainer("tiered");

        private ObjectStorage open(String name, Map<String, String> environment) {
            return Location.Azure.of(AzuriteServer.ACCOUNT, name, server.endpoint())
                    .open(environment);
        }

        @Override
        ObjectStorage open() {
            return open("tiered", Map.of("AZURE_STORAGE_KEY", AzuriteServer.KEY));
        }

        @Override
        ObjectStorage openMissing() {
            return open("missing", Map.of("AZURE_STORAGE_KEY", AzuriteServer.KEY));
        }

        @Override
        void put(String key, String content) {
            container.getBlobClient(key).getBlockBlobClient().upload(BinaryData.fromString(content));
        }

        @Override
        int severalPages() {
            return 1_001;
        }

        @Test
        void anArchivedObjectIsUnreadable() {
            put("archived", "x");
            container.getBlobClient("archived").setAccessTier(AccessTier.ARCHIVE);

            assertThatThrownBy(() -> open().open("archived"))
                    .isInstanceOf(UnreadableSegmentException.class)
                    .hasMessageContaining("is archived");
        }

        @Test
        void aSignatureThatMayOnlyReadCannotDelete() {
            put("signed", "x");
            String signature = container.generateSas(new BlobServiceSasSignatureValues(
                    OffsetDateTime.now(ZoneOffset.UTC).plusHours(1), BlobContainerSasPermission.parse("rl")));
            ObjectStorage storage = open("tiered", Map.of("AZURE_STORAGE_SAS_TOKEN", signature));

            assertThat(storage.list("signed")).hasSize(1);
            assertThatThrownBy(() -> storage.delete("signed"))
                    .hasMessageContainingAll("status 403", "Storage Blob Data Contributor")
                    .hasMessageNotContaining("sig=");
        }
    }
}
