package dev.shelfmark.tool.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import dev.shelfmark.servers.S3Server;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Naming a bucket by its address, or by a broker's file. */
@ResourceLock(Resources.SYSTEM_PROPERTIES)
final class BucketOptionsTest {

    private static final String BACK_END = "storage.backend.class=io.aiven.kafka.tieredstorage.storage.";

    @TempDir
    private Path directory = Path.of("");

    @Command
    private static final class Options {
        @Mixin
        final BucketOptions bucket = new BucketOptions();
    }

    private static Bucket open(String arguments) {
        BucketOptions options = CommandLine.populateCommand(new Options(), arguments.split(" ")).bucket;
        assertThat(options.given()).isTrue();
        return options.open(Map.of());
    }

    private Path brokerFile(String... pluginSettings) throws IOException {
        List<String> lines = new ArrayList<>(List.of(
                "remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager",
                "remote.log.storage.manager.impl.prefix=tier.",
                "config.providers=file,secrets",
                // As in a file of Strimzi: only the broker has this class, and the storage plugin does not need it.
                "config.providers.secrets.class=io.strimzi.kafka.KubernetesSecretConfigProvider",
                "ssl.keystore.password=${secrets:kafka/tls:password}",
                "config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider"));
        Stream.of(pluginSettings).forEach(setting -> lines.add("tier." + setting));
        return Files.write(directory.resolve("server.properties"), lines);
    }

    private Location location(String... pluginSettings) throws IOException {
        return new AivenSettings(brokerFile(pluginSettings)).location();
    }

    @Test
    void theBrokersFileNamesTheBucketAndItsExactPrefix() throws IOException {
        Path values = Files.writeString(directory.resolve("values"), "bucket=tiered");
        try (S3Server s3 = new S3Server(directory.resolve("tiered"))) {
            // A folder of that name must not turn the plugin's prefix into "kafka/".
            s3.put("kafka/other", "", Instant.EPOCH);
            Path file = brokerFile(
                    BACK_END + "s3.S3Storage",
                    "storage.s3.bucket.name=${file:" + values + ":bucket}",
                    "storage.s3.endpoint.url=" + s3.endpoint(),
                    "storage.s3.path.style.access.enabled=true",
                    "key.prefix=kafka ");

            try (Bucket bucket = open("--bucket " + file)) {
                assertThat(bucket).hasToString("s3://tiered/kafka");
                assertThat(bucket.hint()).contains("kafka/other");
                assertThat(bucket.customMetadataWarning()).isEmpty();
            }
            assertThatThrownBy(() -> open("--bucket " + file + " --prefix other/"))
                    .hasMessageContaining("leave out the corresponding options");
        }
    }

    @Test
    void everyStorageOfAivensPluginIsKnown() throws IOException {
        assertThat(location(BACK_END + "s3.S3Storage", "storage.s3.bucket.name=b", "storage.s3.region=r"))
                .isEqualTo(new Location.S3("b", "r", null, S3Bucket.Addressing.VIRTUAL));
        assertThat(location(BACK_END + "gcs.GcsStorage", "storage.gcs.bucket.name=b"))
                .isEqualTo(new Location.Google("b", null));
        assertThat(location(BACK_END + "filesystem.FileSystemStorage", "storage.root=/mnt/tiered"))
                .isEqualTo(new Location.Directory(Path.of("/mnt/tiered")));
        for (String account : List.of(
                "account.name=acme",
                "endpoint.url=https://acme.blob.core.windows.net?sig=hush",
                "connection.string=DefaultEndpointsProtocol=https;AccountName=acme;AccountKey=aHVzaA==")) {
            assertThat(location(
                            BACK_END + "azure.AzureBlobStorage",
                            "storage.azure.container.name=c",
                            "storage.azure." + account))
                    .isEqualTo(new Location.Azure(URI.create("https://acme.blob.core.windows.net"), "acme", "c"));
        }
        assertThat(new AivenSettings(brokerFile("custom.metadata.fields.include=REMOTE_SIZE, OBJECT_KEY"))
                        .customMetadata())
                .containsExactlyInAnyOrder(AivenCustomMetadata.REMOTE_SIZE, AivenCustomMetadata.OBJECT_KEY);
    }

    @ParameterizedTest
    @CsvSource({
        "http://my_minio:9000, underscore",
        "http://ann:hunter2@my_minio:9000?sig=hunter2, underscore",
        "ftp://ann_b:hunter2@minio/a_b, is not a URL"
    })
    void aRefusedEndpointIsExplainedWithoutItsSecrets(String endpoint, String why) {
        assertThatThrownBy(() -> open("--bucket s3://b --bucket-endpoint " + endpoint))
                .hasMessageContainingAll("--bucket-endpoint", why)
                .hasMessageNotContaining("hunter2");
    }

    @Test
    void incompleteBucketSettingsAreRefused() {
        assertThatThrownBy(() -> location("directory=/mnt")).hasMessageContaining("give the bucket's address instead");
        assertThatThrownBy(() -> location(BACK_END + "s3.S3Storage")).hasMessageContaining("storage.s3.bucket.name");
        assertThatThrownBy(() -> new AivenSettings(brokerFile("key.prefix=${strimzienv:PREFIX}")).prefix())
                .hasMessageContaining("key.prefix was not resolved");
    }

    @Test
    void eachCloudHasAnAddress() {
        assertThat(open("--bucket azure://acme/tiered/kafka/")).hasToString("azure://acme/tiered/kafka/");
        assertThat(open("--bucket gs://tiered/kafka/ --bucket-endpoint http://127.0.0.1:1"))
                .hasToString("gs://tiered/kafka/");
        assertThatThrownBy(() -> open("--bucket https://acme.blob.core.windows.net/tiered?sig=hush"))
                .hasMessageContaining("azure://ACCOUNT/CONTAINER")
                .hasMessageNotContaining("hush");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "s3://AKIDTEST:hush/more@tiered",
                "azure://acme:hush@acme/tiered",
                "azure://acme/tiered/kafka/?sv=2024-11-04&sig=hush",
                "DefaultEndpointsProtocol=https;AccountName=acme;AccountKey=hush",
                "s3://tiered --bucket-endpoint ftp://AKIDTEST:hush/more@storage.example.com"
            })
    void anAddressWithCredentialsIsRefusedWithoutThem(String address) {
        assertThatThrownBy(() -> open("--bucket " + address))
                .hasMessageNotContaining("hush")
                .isInstanceOfSatisfying(
                        CommandException.class,
                        refusal -> assertThat(refusal.exitCode()).isEqualTo(ExitCode.USAGE));
    }

    @Test
    void missingCredentialsAreNamedAlthoughTheBrokersFileHasKeys() throws IOException {
        Path file = brokerFile(
                "storage.backend.class=io.aiven.kafka.tieredstorage.storage.s3.S3Storage",
                "storage.s3.bucket.name=tiered",
                "storage.s3.endpoint.url=http://127.0.0.1:1",
                "storage.aws.access.key.id=AKIDTEST",
                "storage.aws.secret.access.key=of-no-worth");
        System.setProperty("aws.disableEc2Metadata", "true");
        try (Bucket bucket = open("--bucket " + file)) {
            assertThatThrownBy(bucket::anySegment)
                    .message()
                    .isEqualTo(
                            "cannot list in bucket tiered: found no AWS credentials (--debug shows where the SDK has looked)"
                                    + StorageErrors.CREDENTIALS);
        } finally {
            System.clearProperty("aws.disableEc2Metadata");
        }
    }

    /** The server is a proxy, so that no host name is looked up. */
    @Test
    void requestsNameTheBucketInThePathOrInTheHost() throws IOException {
        List<String> requested = new CopyOnWriteArrayList<>();
        HttpServer proxy = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        proxy.createContext("/", request -> {
            requested.add(
                    request.getRequestURI().getHost() + request.getRequestURI().getPath());
            request.sendResponseHeaders(403, -1);
            request.close();
        });
        Map<String, String> properties = Map.of(
                "http.proxyHost", "127.0.0.1",
                "http.proxyPort", Integer.toString(proxy.getAddress().getPort()),
                "aws.accessKeyId", "AKIDTEST",
                "aws.secretAccessKey", "of-no-worth");
        proxy.start();
        properties.forEach(System::setProperty);
        String options = "--bucket s3://tiered --bucket-endpoint http://storage.invalid";
        try (Bucket path = open(options);
                Bucket virtual = open(options + " --s3-addressing VIRTUAL")) {
            assertThatThrownBy(path::anySegment)
                    .hasMessageEndingWith("at http://storage.invalid (addressing style path): status 403");
            assertThatThrownBy(virtual::anySegment)
                    .hasMessageEndingWith("at http://tiered.storage.invalid (addressing style virtual): status 403");
        } finally {
            properties.keySet().forEach(System::clearProperty);
            proxy.stop(0);
        }

        assertThat(requested).containsExactly("storage.invalid/tiered", "tiered.storage.invalid/");
    }
}
