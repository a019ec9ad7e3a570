package dev.shelfmark.tool.migrate.brokerfile;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystems;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.UserPrincipal;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Asks {@code id} for a user's groups, because Java has no API for them. A file that we distrust can choose the user, so
 * the name follows {@code --} and never meets a shell. The answer only decides whether the broker can read a file, and
 * plays no part in {@link TrustedFiles}.
 */
final class UnixGroups {

    /** {@code id} may have to ask a directory server. */
    private static final int TIMEOUT_SECONDS = 10;

    private UnixGroups() {}

    /** Returns all groups of a user; empty if they are unknown, for example because the user exists only in a container. */
    static Optional<Set<GroupPrincipal>> of(UserPrincipal user) {
        try {
            Set<GroupPrincipal> groups = new HashSet<>();
            for (String id :
                    run(new ProcessBuilder("id", "-G", "--", user.getName())).split(" ", -1)) {
                groups.add(
                        FileSystems.getDefault().getUserPrincipalLookupService().lookupPrincipalByGroupName(id));
            }
            return Optional.of(groups);
        } catch (IOException unknown) {
            return Optional.empty();
        }
    }

    private static String run(ProcessBuilder program) throws IOException {
        Process process = program.redirectError(ProcessBuilder.Redirect.DISCARD).start();
        try {
            if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS) || process.exitValue() != 0) {
                throw new IOException(program.command() + " has failed");
            }
            return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(program.command() + " was interrupted", e);
        } finally {
            process.destroy();
        }
    }
}
