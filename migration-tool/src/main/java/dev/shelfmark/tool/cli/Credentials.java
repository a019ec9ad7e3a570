package dev.shelfmark.tool.cli;

import dev.shelfmark.tool.cli.failure.FileErrors;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Credentials that override those in the configuration file, so that an operator can use a broker's file with the
 * schema owner's login. There is no option for the password itself, because other users of the machine can read command
 * lines.
 */
public final class Credentials {

    /** The environment variable that holds the store's password. */
    public static final String PASSWORD_VARIABLE = "SHELFMARK_PASSWORD";

    private final @Nullable String user;
    private final @Nullable String password;

    private Credentials(@Nullable String user, @Nullable String password) {
        this.user = user;
        this.password = password;
    }

    /** Takes the password from the file if one is given, otherwise from {@link #PASSWORD_VARIABLE}. */
    public static Credentials of(@Nullable String user, @Nullable Path passwordFile, Map<String, String> environment) {
        return new Credentials(user, passwordFile == null ? variable(environment) : firstLine(passwordFile));
    }

    /** Returns null for an empty variable too, because shells often pass an unset variable as an empty one. */
    private static @Nullable String variable(Map<String, String> environment) {
        String password = environment.getOrDefault(PASSWORD_VARIABLE, "");
        return password.isEmpty() ? null : password;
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

    Optional<String> user() {
        return Optional.ofNullable(user);
    }

    Optional<String> password() {
        return Optional.ofNullable(password);
    }
}
