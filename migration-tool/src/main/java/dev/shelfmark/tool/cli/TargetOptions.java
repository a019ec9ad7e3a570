package dev.shelfmark.tool.cli;

import dev.shelfmark.tool.cli.failure.FileErrors;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that name a store. None takes the password itself, because other users can read command lines. */
public final class TargetOptions {

    private static final String PASSWORD_VARIABLE = "SHELFMARK_PASSWORD";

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
                    + PASSWORD_VARIABLE + " works too. Both override the configuration file.")
    private @Nullable Path passwordFile;

    /** Returns the store that the options name, without connecting. */
    // --config is checked here: as a required option, picocli would demand it twice for a command with subcommands.
    public Target target(ToolContext context) {
        if (config == null) {
            throw ToolFailure.usage("--config FILE is missing: it names the store's settings, such as a broker's "
                    + "server.properties");
        }
        // Shells often pass an unset variable as an empty one.
        Optional<String> password = passwordFile == null
                ? Optional.ofNullable(context.environment().get(PASSWORD_VARIABLE))
                        .filter(text -> !text.isEmpty())
                : Optional.of(firstLine(passwordFile));
        return Target.of(ConfigFile.read(config), Optional.ofNullable(user), password, context.providers());
    }

    private static String firstLine(Path file) {
        try {
            String password = Files.readString(file, StandardCharsets.UTF_8)
                    .lines()
                    .findFirst()
                    .orElse("");
            if (password.isBlank()) {
                throw ToolFailure.usage("there is no password in " + file + ": its first line is empty");
            }
            return password;
        } catch (IOException e) {
            throw ToolFailure.usage("the password file " + file + " can't be read: " + FileErrors.reason(e), e);
        }
    }
}
