package dev.shelfmark.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.audit.status.StateMeaning;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.tool.support.cli.ToolCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** While a broker refuses the catalogue, every command that uses the store says so. */
@Timeout(120)
final class RefusedCatalogueTest {

    private static final String WARNING = "warning: " + Shell.CLUSTER + ": tiered storage is paused on all brokers";

    private static final Map<String, String> ARGUMENTS = Map.ofEntries(
            Map.entry("state set", " " + Shell.CLUSTER + " ready --note x"),
            Map.entry("state forget-broker", " " + Shell.CLUSTER + " 1"),
            Map.entry("state delete", " " + Shell.CLUSTER),
            Map.entry("migrate", " --prepare-only"),
            Map.entry("rollback", " --prepare-only"),
            Map.entry("explain", " orders"),
            Map.entry("clean", " --bucket DIRECTORY --plan DIRECTORY/plan"),
            Map.entry("report", " --file DIRECTORY/report.html"),
            Map.entry(
                    "restore cluster",
                    " --cluster c --settings-backup none --kafka-home DIRECTORY --nodes DIRECTORY/node --to DIRECTORY"),
            Map.entry("restore finish", " --from DIRECTORY"),
            Map.entry("restore topic", " --topic orders --to new"));

    private final Path directory;
    private final Shell shell;

    RefusedCatalogueTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        shell = new Shell(directory);
        shell.registered();
        shell.store().initCatalogueId(Shell.CLUSTER, "older");
        BrokerStatus refusal = BrokerStatus.of("older")
                .withPause(new Refusal(
                        Refusal.Kind.OLDER_CATALOGUE,
                        "older",
                        Set.of(),
                        "the database has gone back to an earlier state"));
        shell.store().putBrokerRecord(Shell.CLUSTER, new BrokerRecord(1, 0, refusal));
    }

    static Stream<String> commands() {
        return Stream.concat(
                lines(DocumentedCommandsTest.command()), Stream.of("state --brokers", "upgrade-schema --dry-run"));
    }

    private static Stream<String> lines(CommandLine command) {
        CommandSpec spec = command.getCommandSpec();
        String name = spec.qualifiedName().replace("shelfmark ", "");
        String line = name
                + ARGUMENTS.getOrDefault(name, "")
                + (spec.findOption("--bootstrap-server") == null ? "" : " --bootstrap-server b:1");
        Stream<String> below = command.getSubcommands().values().stream().flatMap(RefusedCatalogueTest::lines);
        // The monitor never ends, and reports a refusal as a finding.
        return spec.userObject() instanceof ToolCommand && !name.equals("monitor")
                ? Stream.concat(Stream.of(line), below)
                : below;
    }

    @ParameterizedTest
    @MethodSource("commands")
    void everyCommandReportsTheRefusalOnce(String command) {
        assertThat(shell.runConfigured(command.replace("DIRECTORY", directory.toString()))
                        .err())
                .containsOnlyOnce(WARNING)
                .contains("the database has gone back to an earlier state", "docs/guides/recovery.md");
    }

    @Test
    void stateSetDoesNotClaimThatBrokersUseARefusedCatalogue() {
        shell.registered(ClusterState.RECOVERING);

        Shell.Result result =
                shell.runConfigured("state set " + Shell.CLUSTER + " ready --note x --yes --no-broker-check");

        assertThat(result.exits(0).terminal())
                .contains(WARNING, "tiered storage remains paused")
                .doesNotContain(StateMeaning.forBrokers(ClusterState.READY));
    }
}
