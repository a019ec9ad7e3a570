package dev.shelfmark.tool.migrate.brokerfile;

import static dev.shelfmark.tool.migrate.brokerfile.BrokerMachine.LISTENER;
import static dev.shelfmark.tool.migrate.brokerfile.BrokerMachine.PARTITIONS;
import static dev.shelfmark.tool.migrate.shared.BrokerInstructions.CLASS_NAME;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.text.TextFiles;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.migrate.MigratingCluster;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code migrate} finds the settings that would stop a restarted broker before it advises a restart. */
final class BrokerFileCheckTest extends MigratingCluster {

    private static final String PROTOCOL = "rlmm.config.remote.log.metadata.common.client.security.protocol";
    private static final String LEFTOVER = "rlmm.config.store.endpoint";

    private final BrokerMachine machine;

    BrokerFileCheckTest(@TempDir Path directory) throws IOException {
        super(directory);
        machine = new BrokerMachine(directory, shell);
        int partitions = shell.brokers
                .metadataTopic()
                .describe()
                .orElseThrow()
                .partitions()
                .size();
        machine.settings.putAll(Map.of(PARTITIONS, Integer.toString(partitions), PROTOCOL, "SASL_SSL"));
        shell.brokers.settings.put(1, Map.of(LISTENER, "INTERNAL", PROTOCOL, ""));
    }

    private String dryRun(Path file, int exitCode) {
        return migrate("--dry-run", "--broker-config=" + file)
                .exits(exitCode)
                .terminal()
                .replaceAll("\\s+", " ");
    }

    /** The earlier way to migrate, with a file that Kafka's user can change. */
    @Test
    void aMigrationUnderSudoCompletesAndAdvisesACommandThatWorks() throws IOException {
        shell.user = "root";
        shell.environment.put("SUDO_USER", "ada");

        Result result = migrate("--broker-config=" + TrustedFilesTest.chmod(machine.file(), "664"));

        assertThat(now().state()).as(result.exits(0).terminal()).isEqualTo(ClusterState.READY);
        shell.user = "kafka";
        String advised = result.err().replaceFirst("(?s).*\n +sudo -u kafka shelfmark ([^\n]*).*", "$1");
        assertThat(shell.run(advised).err()).contains("checked: the login may write");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            remote.log.metadata.manager.class.name | dev.shelfmark.Catalog | class.name is dev.shelfmark.Catalog.
            remote.log.storage.system.enable       |                       | system.enable is not true
            rlmm.config.memory.usr                 | x                     | known setting is rlmm.config.memory.user
            cache.max.segments                     | 5000                  | Add the prefix rlmm.config.
            rlmm.config.write.threads              | 0                     | write.threads: Value must be at least 1
            rlmm.config.state.directory            | LOGS/state            | is inside the log directory
            rlmm.config.memory.user                | ${undeclared:user}    | still has the placeholder
            remote.log.metadata.manager.listener.name |                    | listener.name is not set
            remote.log.metadata.manager.listener.name | CLIENTS            | is CLIENTS, but broker 1 runs with INTERNAL
            rlmm.config.remote.log.metadata.common.client.security.protocol | | security.protocol is missing
            rlmm.config.remote.log.metadata.topic.num.partitions |         | expects 50 partitions
            """)
    void bothCommandsNameAWrongSetting(String key, String value, String message) throws IOException {
        machine.settings.compute(key, (same, old) -> value == null ? null : value.replace("LOGS", machine.logs + ""));

        assertThat(dryRun(machine.file(), 1)).contains(message, ": 1 obstacle,");

        shell.registered(ClusterState.IMPORTING);
        assertThat(shell.run("check-broker --bootstrap-server b:1 " + machine.file())
                        .exits(1)
                        .terminal())
                .containsIgnoringWhitespaces(message, "broker 1 is not ready: 1 obstacle,");
    }

    @Test
    void aByteOrderMarkThatHidesASettingIsRefused() throws IOException {
        machine.beginning = "\uFEFF";
        Path file = machine.file();
        assertThat(dryRun(file, 1)).contains("byte order mark", ": 1 obstacle,");

        Files.writeString(file, Files.readString(file), StandardCharsets.UTF_16LE);
        assertThat(dryRun(file, 1)).contains("byte order mark", ": 1 obstacle,");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\uFEFF# Zo\u00EB's broker\r\n", "\uFEFF#Licensed\n", "\uFEFF\n"})
    void aByteOrderMarkBeforeACommentOrAnEmptyLineIsHarmless(String beginning) throws IOException {
        machine.beginning = beginning;

        assertThat(dryRun(machine.file(), 0)).contains("no obstacles");
    }

    @Test
    void aHugeFileIsRefusedWithTheLimit() throws IOException {
        machine.beginning = "\n".repeat(TextFiles.SMALL);

        assertThat(dryRun(machine.file(), 2)).contains(machine.file().toString(), "1 MiB");
    }

    @Test
    void eachOfSeveralFilesIsChecked() throws IOException {
        Path first = Files.move(machine.file(), machine.logs.resolve("first.properties"));
        machine.settings.remove(LISTENER);

        Result refused = migrate("--broker-config=" + first, "--broker-config=" + machine.file());

        assertThat(refused.exits(1).err()).contains("do not restart any broker with " + machine.file() + ". Correct");
        assertThat(refused.nextSteps()).isEmpty();
        assertUntouched();
    }

    @Test
    void aLeftoverSettingOfARunningBrokerStopsTheMigrationUntilAFileShowsThatItIsGone() throws IOException {
        shell.brokers.settings.put(1, Map.of(LEFTOVER, ""));
        shell.brokers.settings.put(2, Map.of(LEFTOVER, ""));

        assertThat(migrate("--dry-run").exits(1).out()).contains(LEFTOVER);
        assertThat(migrate("--import-only").exits(0).warnings()).anyMatch(warning -> warning.contains(LEFTOVER));
        Result refused = migrate().exits(1);
        assertThat(refused.err()).contains(LEFTOVER + ", so broker 1, 2 would not start", "--broker-config");
        assertThat(refused.nextSteps()).isEmpty();
        assertUntouched();

        assertThat(migrate("--broker-config=" + machine.file()).exits(0).warnings())
                .anyMatch(warning -> warning.contains("so broker 2 would not start"));
    }

    @Test
    void settingsThatThePluginKnowsOrNeverGetsAreNoLeftovers() {
        shell.brokers.settings.put(1, Map.of("rlmm.config.memory.url", "", PROTOCOL, "", "rsm.config.any", ""));
        shell.brokers.settings.put(2, Map.of(BrokerFile.PREFIX, "catalogue.", LEFTOVER, ""));
        shell.brokers.settings.put(3, Map.of(CLASS_NAME, BrokerInstructions.PLUGIN_CLASS, "rlmm.config.newer", ""));

        migrate().exits(0);

        assertThat(now().state()).isEqualTo(ClusterState.READY);
    }
}
