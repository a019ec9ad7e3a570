package dev.shelfmark.tool.checkbroker;

import static dev.shelfmark.tool.migrate.shared.BrokerInstructions.CLASS_PATH;
import static dev.shelfmark.tool.migrate.shared.BrokerInstructions.READ_QUEUE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.migrate.RandomHistory;
import dev.shelfmark.tool.migrate.brokerfile.BrokerMachine;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.storage.reader.DirectoryPlugin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.provider.EnvVarConfigProvider;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code BrokerFileCheckTest} has the wrong settings, and {@code WrongSetUpsTest} the logins to a real database. */
final class CheckBrokerTest {

    private final Shell shell;
    private final BrokerMachine machine;
    private final DirectoryPlugin.Control storage;

    CheckBrokerTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
        shell.user = "kafka";
        shell.registered(ClusterState.IMPORTING);
        machine = new BrokerMachine(directory, shell);
        storage = DirectoryPlugin.control(machine.bucket);
    }

    private Result check(String... options) throws IOException {
        return shell.run(String.join(" ", "check-broker " + machine.file(), String.join(" ", options)));
    }

    private void assertNotReady(String message) throws IOException {
        assertThat(check().exits(1).terminal()).containsIgnoringWhitespaces(message, "is not ready: 1 obstacle,");
    }

    /** Tiers two segments, and returns the index of the newer one. The older one has no objects. */
    private Path tier(String topic) throws IOException {
        SegmentRecord newer = AuditFixture.finished(0, 100, 199);
        AuditFixture.of(shell.store(), topic, 0).put(AuditFixture.finished(0, 0, 99), newer);
        return Files.createFile(machine.bucket.resolve(newer.segmentId() + ".OFFSET"));
    }

    @Test
    void aPreparedBrokerIsReadyAndNothingChanges() throws IOException {
        tier("orders");

        assertThat(check().exits(0).err().lines())
                .satisfiesExactly(
                        line -> assertThat(line)
                                .startsWith("checked: the plugin's settings")
                                .endsWith("as the user kafka"),
                        line -> assertThat(line).startsWith("checked: the class path"),
                        line -> assertThat(line).contains("may write", Shell.CLUSTER + " is importing"),
                        line -> assertThat(line).endsWith("can read a segment of orders-0"),
                        line -> assertThat(line).startsWith("not checked: the broker's Java"),
                        line -> assertThat(line)
                                .startsWith("broker 1 has passed these checks: no obstacles, 0 warnings"));
        assertThat(storage.fetches).containsExactly("100.OFFSET");
        assertThat(shell.connections).isEmpty();
        assertThat(shell.provider.database.heartbeats(Shell.CLUSTER)).isEmpty();
        assertThat(machine.logs.toFile().list()).containsExactly("meta.properties");
    }

    @Test
    void aShortQueueOfRemoteReadsIsAWarning() throws IOException {
        tier("orders");
        machine.settings.remove(READ_QUEUE);
        assertThat(check().exits(0).terminal())
                .containsIgnoringWhitespaces(READ_QUEUE + " is not set", "Set it to at least 2000", ", 1 warning.");

        machine.settings.put(READ_QUEUE, "1999");
        assertThat(check().exits(0).terminal()).containsIgnoringWhitespaces(READ_QUEUE + " is 1999", ", 1 warning.");

        for (String enough : List.of("2000", "50000")) {
            machine.settings.put(READ_QUEUE, enough);
            assertThat(check().exits(0).err()).contains(", 0 warnings.");
        }

        machine.settings.put(READ_QUEUE, "many");
        assertNotReady("Kafka would refuse " + READ_QUEUE);
    }

    @Test
    void rootIsRefusedBeforeItReadsAnythingUnlessTheBrokerRunsAsRoot() throws IOException {
        tier("orders");
        shell.user = "root";

        assertThat(check().exits(2).err()).contains("sudo -u kafka shelfmark check-broker " + machine.file());
        assertThat(storage.fetches).isEmpty();

        check("--broker-runs-as-root").exits(0);
    }

    /** No user, not even root, can write below an ordinary file. */
    @Test
    void whoeverCannotWriteALogDirectoryIsNotKafkasUser() throws IOException {
        tier("orders");
        Path closed = machine.logs.resolve("meta.properties/logs");
        machine.settings.put("log.dirs", closed.toString());
        assertNotReady("cannot write to the log directory " + closed);
        assertThat(storage.fetches).isEmpty();

        machine.settings.put("log.dirs", machine.logs + "," + closed);
        check().exits(0);

        machine.settings.put("rlmm.config.state.directory", machine.file() + "/state");
        assertNotReady("cannot write its journal");
    }

    @Test
    void theBrokersTellTheClusterOfADiskThatIsNotFormatted() throws IOException {
        Files.delete(machine.logs.resolve("meta.properties"));

        assertThat(check().exits(2).err()).contains("add --bootstrap-server");
        check("--bootstrap-server b:1").exits(0);
    }

    @Test
    void aCatalogueThatDoesNotKnowTheClusterIsRefused() throws IOException {
        Files.writeString(machine.logs.resolve("meta.properties"), "cluster.id=other");

        assertNotReady("cluster other is not registered");
        assertNotReady("do not restart the broker, and follow docs/guides/recovery.md");
    }

    @Test
    void kafkasOwnManagerNeedsItsSettingsOnlyWhileItIsUsed() throws IOException {
        machine.settings.remove(BrokerMachine.LISTENER);
        assertNotReady("listener.name is not set");

        shell.registered(ClusterState.READY);
        check().exits(0);
    }

    @Test
    void placeholdersAreResolved() throws IOException {
        Path values = machine.bucket.resolve("values");
        machine.settings.putAll(Map.of(
                "config.providers",
                "file",
                "config.providers.file.class",
                FileConfigProvider.class.getName(),
                "rlmm.config.write.threads",
                "${file:" + values + ":threads}"));
        assertNotReady("Correct the placeholder");

        Files.writeString(values, "threads=0");
        assertNotReady("Value must be at least 1");

        Files.writeString(values, "threads=1");
        check().exits(0);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            message.max.bytes                        | 2.097152e+07          | 20971520
            log.local.retention.ms                   | '7200000   # two hours' | '7200000   '
            log.segment.bytes                        | 4294967296            | 1024
            log.retention.ms                         | ''                    | -1
            log.cleaner.min.cleanable.ratio          | 50%                   | 5e-1
            delete.topic.enable                      | yes                   | TRUE
            node.id                                  | '1  # a comment'      | 1
            num.network.threads                      | '3  # a comment'      | 3
            num.replica.fetchers                     | four                  | 4
            offsets.topic.replication.factor         | 40000                 | 3
            transaction.state.log.min.isr            | 2.0                   | 2
            controller.quorum.fetch.timeout.ms       | 2s                    | 2000
            share.coordinator.threads                | one                   | 1
            quota.window.num                         | eleven                | 11
            connections.max.reauth.ms                | 1h                    | 3600000
            delegation.token.max.lifetime.ms         | 7d                    | 604800000
            """)
    void aValueOfTheWrongTypeIsRefused(String key, String wrong, String right) throws IOException {
        machine.settings.put(key, wrong);
        assertNotReady("Kafka would refuse " + key);

        machine.settings.put(key, right);
        check().exits(0);
    }

    @ParameterizedTest
    @CsvSource({"process.roles, broker", "compression.type, lz4", "authorizer.class.name, com.example.Authorizer"})
    void aCommentAfterATextIsRefused(String key, String value) throws IOException {
        machine.settings.put(key, value + "  # a comment");
        assertNotReady(key);

        machine.settings.put(key, value);
        check().exits(0);
    }

    @Test
    void aFreeTextMayHaveANumberSign() throws IOException {
        machine.settings.putAll(Map.of(
                "broker.rack", "hall #2",
                "ssl.key.password", "only #for kafka",
                "ssl.principal.mapping.rules", "RULE:^CN=(.*) #.*$/$1/,DEFAULT"));

        check().exits(0);
    }

    @Test
    void classesAndSettingsThatOnlyTheBrokerKnowsAreNoObstacle() throws IOException {
        tier("orders");
        machine.settings.putAll(Map.of(
                "principal.builder.class", "com.example.Principals",
                "authorizer.class.name", "com.example.Authorizer",
                "vendor.buffer.bytes", "a lot"));
        assertThat(check("--output json").exits(0).values("kind")).isEmpty();

        machine.settings.putAll(Map.of(
                "config.providers", "vault",
                "config.providers.vault.class", "com.example.Vault",
                "message.max.bytes", "${vault:kafka:size}"));
        assertThat(check("--output json").exits(0).values("kind")).containsExactly("NOT_TRIED");
    }

    @Test
    void aVariableThatOnlyTheBrokersServiceHasIsNoObstacle() throws IOException {
        tier("orders");
        machine.settings.put("message.max.bytes", "${env:ONLY_IN_THE_BROKERS_SERVICE}");
        assertNotReady("Kafka would refuse message.max.bytes");

        machine.settings.put("config.providers", "env");
        machine.settings.put("config.providers.env.class", EnvVarConfigProvider.class.getName());
        assertThat(check("--output json").exits(0).values("kind")).containsExactly("NOT_TRIED");
    }

    @Test
    void theValueOfAPlaceholderIsParsedButNotShown() throws IOException {
        Path values = Files.writeString(machine.bucket.resolve("values"), "size=only-for-kafka");
        machine.settings.putAll(Map.of(
                "config.providers",
                "file",
                "config.providers.file.class",
                FileConfigProvider.class.getName(),
                "message.max.bytes",
                "${file:" + values + ":size}"));
        assertNotReady("Kafka would refuse message.max.bytes");
        assertThat(check().terminal()).doesNotContain("only-for-kafka");

        Files.writeString(values, "size=1048576");
        check().exits(0);
    }

    @Test
    void aByteOrderMarkIsRefused() throws IOException {
        machine.beginning = "\uFEFF";

        assertNotReady("byte order mark");
    }

    @Test
    void theClassPathMustHaveOneCompletePluginAndNothingOfKafka() throws IOException {
        String right = Objects.requireNonNull(machine.settings.get(CLASS_PATH));
        Path shaded = machine.jar("other.jar", RemoteLogMetadataManager.class.getName());
        Path second = machine.jar("old.jar", BrokerInstructions.PLUGIN_CLASS);
        Path truncated = Files.writeString(machine.jar("truncated.jar"), "PK");
        Map<String, String> mistakes = Map.of(
                right.replace("/*", ""),
                "does not contain the plugin",
                machine.plugin("another.Store"),
                "for the store memory",
                right + ":" + shaded,
                "Kafka's own classes in " + shaded,
                right + ":" + second,
                "2 builds of Shelfmark",
                right + ":" + truncated,
                "cannot load " + truncated);

        for (Map.Entry<String, String> mistake : mistakes.entrySet()) {
            machine.settings.put(CLASS_PATH, mistake.getKey());
            assertNotReady(mistake.getValue());
        }
        machine.settings.put(CLASS_PATH, right + ":/nowhere/*");
        check().exits(0);
    }

    @Test
    void aPluginOnTheBrokersOwnClassPathMustBeShown() throws IOException {
        String plugin = Objects.requireNonNull(machine.settings.remove(CLASS_PATH));
        assertNotReady("class.path is not set");

        shell.environment.put("CLASSPATH", plugin);
        check().exits(0);
    }

    @Test
    void aBucketThatRefusesTheBrokerIsAnError() throws IOException {
        tier("orders");
        storage.fault = (fetch, content) -> {
            content.close();
            throw new IOException("403 Access Denied");
        };

        Result result = check("--output json").exits(1);

        assertThat(result.values("kind")).containsExactly("BROKER_BUCKET");
        assertThat(result.out()).contains("403 Access Denied");
    }

    @Test
    void oneLostSegmentIsNotBlamedOnTheBrokerButAWrongBucketIs() throws IOException {
        List<Path> indexes = List.of(tier("orders"), tier("payments"));
        for (Path lost : indexes) {
            Files.delete(lost);
            check().exits(0);
            Files.createFile(lost);
        }

        machine.settings.put("rsm.config.directory", machine.logs.toString());
        assertNotReady("was not found");
    }

    @Test
    void aStoragePluginThatDoesNotStartIsAnErrorWithoutItsSecret() throws IOException {
        machine.settings.put("rsm.config.aws.secret.access.key", "only-for-kafka");

        assertNotReady("cannot start the RemoteStorageManager");
        assertThat(check().terminal()).doesNotContain("only-for-kafka");
    }

    @Test
    void withoutASegmentTheBucketCountsAsUntested() throws IOException {
        Result result = check("--output json").exits(0);

        assertThat(result.values("kind")).containsExactly("NOT_TRIED");
        assertThat(result.out()).contains("the bucket was not tested");
        assertThat(result.err()).contains("Not everything could be tested");
    }

    @Test
    void aCatalogueThatIsReadyBeforeTheCutoverIsNotThatOfTheMigration() throws IOException {
        shell.registered(ClusterState.READY);
        machine.settings.put(
                "rlmm.config.memory.password", Objects.requireNonNull(shell.environment.get("SHELFMARK_PASSWORD")));
        new RandomHistory(11, shell.brokers, 1, 1).write(10);

        assertThat(check("--bootstrap-server b:1").exits(1).terminal())
                .containsIgnoringWhitespaces("but the cutover marker is missing");

        shell.writeCutoverMarker();
        check("--bootstrap-server b:1").exits(0);
    }

    @Test
    void aLoginThatMayNotReadTheMetadataTopicStillTestsTheRest() throws IOException {
        tier("orders");
        shell.registered(ClusterState.READY);
        shell.writeCutoverMarker();
        shell.brokers.denied.add(AclOperation.READ);

        Result result = check("--bootstrap-server b:1 --output json").exits(0);

        assertThat(result.values("kind")).containsExactly("NOT_TRIED");
        assertThat(result.err()).contains("broker 1 has passed these checks: ", "Not everything could be tested");
    }

    @Test
    void aSlowLoginIsTriedAgainButNotForEver() throws IOException {
        tier("orders");
        AtomicInteger timeouts = new AtomicInteger(2);
        shell.provider.onVerify = () -> {
            if (timeouts.getAndDecrement() > 0) {
                throw new StoreException.Unavailable("no answer within 5000 ms", null);
            }
        };
        check().exits(0);

        timeouts.set(Integer.MAX_VALUE);
        assertNotReady("no answer within 5000 ms");
    }
}
