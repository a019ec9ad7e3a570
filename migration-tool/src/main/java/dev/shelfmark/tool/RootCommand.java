package dev.shelfmark.tool;

import dev.shelfmark.tool.cli.failure.ExitCode;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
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
