package dev.shelfmark.tool;

import dev.shelfmark.tool.cli.failure.ExitCode;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** {@code shelfmark} without a command: prints the usage. */
@Command(
        name = "shelfmark",
        synopsisSubcommandLabel = "COMMAND",
        description = "Manages the database that records where Kafka's tiered segments are.",
        footer = {
            "",
            "Example: a new cluster on an empty database",
            "  shelfmark init --config server.properties --bootstrap-server broker:9092",
            "",
            "Run 'shelfmark COMMAND --help' for a command's options."
        },
        mixinStandardHelpOptions = true,
        versionProvider = RootCommand.Version.class)
public final class RootCommand implements Callable<Integer> {

    private static final String COMMANDS = """

            Set up:
              init            Prepare the store and register a new cluster.
              upgrade-schema  Bring the schema up to this version.
              state           Show clusters and brokers, or change a cluster's state.

            Migrate:
              migrate         Move a cluster from Kafka's metadata topic to the catalogue.
              rollback        Move it back to Kafka's metadata topic.

            Audit:
              explain         Tell why a topic is not tiered, and what retention deletes.
              topics          List topics or partitions with their sizes and costs.
              segments        List the segments and their objects, or look up an offset.
              history         Show who changed which segment, when, and why.
              report          Write one HTML page about everything.

            Mend:
              check           Find what is wrong, and name what mends it.
              repair          Mend rows, or recover a lost catalogue from the bucket.
              clean           Delete objects that nothing needs.

            Recover a lost cluster:
              backup          Save topic settings, ACLs, quotas and group offsets.
              restore         Bring a cluster back from the remote storage, without its disks.
            """;

    @Option(
            names = "--debug",
            scope = ScopeType.INHERIT,
            description = "Show the stack trace of an error, and the libraries' logs.")
    private boolean debug;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    public boolean debug() {
        return debug;
    }

    /** Replaces picocli's own command list. */
    static void groupCommands(CommandLine root) {
        root.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, help -> COMMANDS);
        root.setHelpSectionKeys(root.getHelpSectionKeys().stream()
                .filter(key -> !key.equals(UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING))
                .toList());
    }

    /** Exit codes and their meanings, for the help text. */
    static Map<String, String> exitCodes() {
        Map<String, String> codes = new LinkedHashMap<>();
        for (ExitCode exitCode : ExitCode.values()) {
            codes.put(" " + exitCode.code(), exitCode.meaning());
        }
        return codes;
    }

    @Override
    public Integer call() {
        spec.commandLine().usage(spec.commandLine().getErr());
        return ExitCode.USAGE.code();
    }

    /** Takes the version from the jar's manifest. */
    static final class Version implements CommandLine.IVersionProvider {
        @Override
        public String[] getVersion() {
            String version = RootCommand.class.getPackage().getImplementationVersion();
            return new String[] {"shelfmark " + (version == null ? "(unpackaged build)" : version)};
        }
    }
}
