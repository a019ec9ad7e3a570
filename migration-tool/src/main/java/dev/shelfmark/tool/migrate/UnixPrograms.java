package dev.shelfmark.tool.migrate;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.UserPrincipal;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Asks {@code id} and {@code ls} for the two facts about permissions that Java has no API for. A name may come from a
 * file that we distrust, so it follows {@code --} and never meets a shell. The answers only decide whether the broker
 * can read a file, and play no part in {@link TrustedFiles}.
 */
final class UnixPrograms {

    /** {@code id} may have to ask a directory server. */
    private static final int TIMEOUT_SECONDS = 10;

    private UnixPrograms() {}

    /** Returns all groups of a user; empty if they are unknown, for example because the user exists only in a container. */
    static Optional<Set<GroupPrincipal>> groupsOf(UserPrincipal user) {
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

    /** Returns false only if a file is known to have no access control list. */
    static boolean mayHaveAcl(Path file) {
        try {
            // A list shows as a sign after the permissions, as in "drwxr-x---+". A dot is only an SELinux context.
            return !run(listing(file)).matches("\\S{10}[ .].*");
        } catch (IOException unknown) {
            return true;
        }
    }

    /** Keeps the file's name out of the arguments, which every user can see, because it may be in a closed directory. */
    static ProcessBuilder listing(Path file) throws IOException {
        if (Files.isDirectory(file)) {
            return new ProcessBuilder("ls", "-ldnL", ".").directory(file.toFile());
        }
        if (!Files.isRegularFile(file)) {
            throw new IOException("a pipe or a device must not be opened");
        }
        return new ProcessBuilder("ls", "-ldnL", "/dev/stdin").redirectInput(file.toFile());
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
