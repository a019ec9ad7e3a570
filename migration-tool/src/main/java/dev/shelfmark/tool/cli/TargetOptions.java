package dev.shelfmark.tool.cli;

import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that name a store. */
public final class TargetOptions {

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "The store's settings: a broker's server.properties, or a file with the plugin's keys, with "
                    + "or without the prefix rlmm.config.")
    private @Nullable Path config;

    @Option(
            names = "--user",
            paramLabel = "NAME",
            description = "Log in to the store as NAME, such as the schema's owner, instead of the user in the file.")
    private @Nullable String user;

    @Option(
            names = "--password-file",
            paramLabel = "FILE",
            description = "Read the store's password from the first line of FILE. The environment variable "
                    + Credentials.PASSWORD_VARIABLE + " works too. Both override the configuration file.")
    private @Nullable Path passwordFile;

    /** Returns the store that the options name, without connecting. */
    // --config is checked here: as a required option, picocli would demand it twice for a command with subcommands.
    public Target target(ToolContext context) {
        if (config == null) {
            throw ToolFailure.usage("--config FILE is missing: it names the store's settings, such as a broker's "
                    + "server.properties");
        }
        Credentials credentials = Credentials.of(user, passwordFile, context.environment());
        return Target.of(ConfigFile.read(config), credentials, context.providers());
    }
}
