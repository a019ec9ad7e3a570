package dev.shelfmark.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.check.TieredCluster;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One file names the store, the brokers with their login, and the bucket. */
@Tag("integration")
class OneFileTest extends TieredCluster {

    private final Path file;

    OneFileTest(@TempDir Path directory) throws IOException {
        super(directory);
        file = Files.writeString(directory.resolve("shelfmark.properties"), """
                store=memory
                memory.url=here
                kafka.bootstrap.servers=broker:9092
                kafka.security.protocol=SASL_SSL
                bucket=%s
                bucket.prefix=prod
                """.formatted(bucket));
        shell.environment.put("SHELFMARK_CONFIG", file.toString());
    }

    private void add(String... lines) throws IOException {
        Files.write(file, List.of(lines), StandardOpenOption.APPEND);
    }

    /** Tiers two segments, and returns the second, which has no row. */
    private SegmentRecord loseARow() {
        shell.registered();
        whole(segment(0, 99));
        localStart(200);
        return upload(segment(100, 199));
    }

    private KafkaConnection lastConnection() {
        return shell.connections.get(shell.connections.size() - 1);
    }

    @Test
    void checkAndRepairNeedNoArgument() {
        SegmentRecord lost = loseARow();

        assertThat(shell.run("check").exits(1).out()).contains("OUTDATED_ROWS");
        assertThat(lastConnection().bootstrapServers()).isEqualTo("broker:9092");
        assertThat(lastConnection().clientProperties()).isEqualTo(Map.of("security.protocol", "SASL_SSL"));

        shell.run("repair --wait 0s").exits(0);
        assertThat(state(lost)).isNull();
        shell.run("repair --wait 0s --yes").exits(0);
        shell.run("check").exits(0);
    }

    @Test
    void theCommandLineWins() throws IOException {
        loseARow();
        Path client = Files.writeString(directory.resolve("client"), "client.id=other");

        Result result = shell.run("check --bucket none --bootstrap-server other:1 --command-config " + client);

        assertThat(result.exits(1).out()).doesNotContain(FindingType.OUTDATED_ROWS.name());
        assertThat(lastConnection().bootstrapServers()).isEqualTo("other:1");
        assertThat(lastConnection().clientProperties()).isEqualTo(Map.of("client.id", "other"));

        shell.connections.clear();
        shell.run("check --bucket none --bootstrap-server none").exits(0);
        shell.runConfigured("check").exits(0);
        assertThat(shell.connections).isEmpty();
    }

    @Test
    void theFilesPrefixDoesNotApplyToAnotherBucket() {
        loseARow();

        assertThat(shell.run("check --bucket " + bucket.resolve("prod"))
                        .exits(1)
                        .out())
                .contains("OUTDATED_ROWS");
    }

    @Test
    void theBucketMayBeABrokersFile() throws IOException {
        loseARow();
        Path broker = Files.writeString(directory.resolve("broker.properties"), """
                remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager
                rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage
                rsm.config.storage.root=%s
                rsm.config.key.prefix=prod/
                """.formatted(bucket));
        add("bucket=" + broker, "bucket.prefix=");

        assertThat(shell.run("check").exits(1).out()).contains("OUTDATED_ROWS");
    }

    @ParameterizedTest
    @CsvSource({"repair --yes", "clean --yes"})
    void writingCommandsDoNotPairOtherBrokersWithTheFilesBucket(String command) {
        SegmentRecord lost = loseARow();

        assertThat(shell.run(command + " --bootstrap-server other:1").exits(2).err())
                .contains("Give --bucket too");
        assertThat(state(lost)).isNull();
    }

    @Test
    void unknownTopicsAreTakenOnlyFromABucketOnTheCommandLine() {
        SegmentRecord lost = upload(segment(0, 99));
        String repair = "repair --yes --wait 0s --unknown-topics --cluster " + Shell.CLUSTER;

        assertThat(shell.run(repair).exit()).isNotZero();
        assertThat(state(lost)).isNull();

        shell.run(repair + " --bucket " + bucket.resolve("prod"));
        assertThat(state(lost)).isNotNull();
        assertThat(shell.connections).isEmpty();
    }

    @Test
    void initAndStateSetCheckWhatTheFileNames() {
        upload(segment(0, 99));
        localStart(100);
        assertThat(shell.run("init").exits(1).err()).contains("contains segments");

        shell.registered(ClusterState.RECOVERING);
        String open = "state set " + Shell.CLUSTER + " ready --yes --note test";
        assertThat(shell.run(open).exits(1).err()).contains("These records would be lost");
        assertThat(shell.run(open + " --bootstrap-server none").exits(2).err()).contains("--no-broker-check");
        shell.run(open + " --no-broker-check").exits(0);
    }

    @Test
    void initBeforeTheFirstBrokerAsksNoBroker() {
        shell.run("init --no-broker-check --cluster " + Shell.CLUSTER).exits(0);

        assertThat(shell.connections).isEmpty();
    }

    @Test
    void topicsListsTheFilesBucketOnlyIfAsked() {
        loseARow();
        String topics = "topics --output json --columns storedBytes";

        assertThat(shell.run(topics).exits(0).out()).doesNotContainPattern("\\d");
        assertThat(shell.run(topics + " --stored-size bucket").exits(0).out()).containsPattern("\\d");
    }

    @Test
    void aCommandWithoutAStoreNeedsOnlyTheBrokers() throws IOException {
        Files.writeString(file, "kafka.bootstrap.servers=broker:9092");

        shell.run("assess");

        assertThat(lastConnection().bootstrapServers()).isEqualTo("broker:9092");
    }

    @Test
    void theLoginMayComeFromAConfigProvider() throws IOException {
        shell.registered();
        Path secrets = Files.writeString(directory.resolve("secrets"), "jaas=module required;");
        add("kafka.sasl.jaas.config=${file:" + secrets + ":jaas}");
        assertThat(shell.run("check").exits(2).err()).contains("kafka.sasl.jaas.config", "config.providers");

        add(
                "config.providers=file",
                "config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider");
        shell.run("check").exits(0);
        assertThat(lastConnection().clientProperties()).containsEntry("sasl.jaas.config", "module required;");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            buckt=hush                 | unknown key 'buckt'; did you mean 'bucket'?
            bootstrap.servers=hush     | did you mean 'kafka.bootstrap.servers'?
            sasl.jaas.config=hush      | did you mean 'kafka.sasl.jaas.config'?
            kafka.ssl.key.pasword=hush | did you mean 'kafka.ssl.key.password'?
            hush                       | contains a line that is not a valid setting
            Ahush+Q==                  | contains a line that is not a valid setting
            """)
    void anUnknownKeyIsOneErrorWithoutSecrets(String line, String error) throws IOException {
        add(line);

        assertThat(shell.run("state --debug").exits(2).err()).contains(error).doesNotContain("hush");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            buckett=x                  |           | unknown key 'buckett'; did you mean 'bucket'?
            buckett=x                  | node.id=1 | unknown key 'buckett'; did you mean 'bucket'?
            rlmm.config.bucket=x       |           | unknown key 'rlmm.config.bucket'; did you mean 'bucket'?
            rlmm.config.histori.retention.ms=1 |   | did you mean 'rlmm.config.history.retention.ms'?
            history.retention.ms=1     |           | write 'rlmm.config.history.retention.ms'
            """)
    void keysAreCheckedBesideTheBrokersBlockOfSettings(String line, @Nullable String ofABroker, String error)
            throws IOException {
        shell.registered();
        Files.write(
                file, List.of("rlmm.config.store=memory", "rlmm.config.memory.url=here", "rsm.config.chunk.size=1"));
        add(Objects.toString(ofABroker, ""));
        shell.run("check").exits(0);

        add(line);

        assertThat(shell.run("check").exits(2).err()).contains(error);
    }

    @Test
    void aDescriptionWithoutItsBucketIsRefused() throws IOException {
        Files.writeString(file, "store=memory\nmemory.url=here\nbucket.endpoint=http://minio:9000");

        assertThat(shell.run("check --bucket s3://tiered").exits(2).err()).contains("set 'bucket'");
    }

    /** Its storage plugin would make a nightly check list the bucket, with credentials that nobody has set up. */
    @Test
    void aBrokersFileNamesOnlyTheStore() throws IOException {
        loseARow();
        shell.configure("kafka.metrics.reporters=Other", "rsm.config.storage.root=" + bucket, "num.io.threads=8");

        shell.runConfigured("check").exits(0);
    }
}
