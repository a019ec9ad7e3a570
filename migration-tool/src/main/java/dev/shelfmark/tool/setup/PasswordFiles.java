package dev.shelfmark.tool.setup;

import dev.shelfmark.text.TextFiles;
import dev.shelfmark.tool.support.cli.OperatingSystemUser;
import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;

/**
 * Saves the passwords of new roles, each in a file that only its owner can read. We write a password before its role is
 * created, and never replace a file, so a killed run cannot leave a role whose password is lost.
 *
 * @param user the name of the user who runs the command
 */
record PasswordFiles(Path directory, String user) {

    private static final int RANDOM_BYTES = 24;
    private static final Set<PosixFilePermission> OWNER_ONLY = PosixFilePermissions.fromString("rwx------");
    private static final Set<PosixFilePermission> WRITE_BY_OTHERS = PosixFilePermissions.fromString("----w--w-");

    Path of(String role) {
        return directory.resolve(role + ".password");
    }

    /** Returns the password in a role's file. If there is no file, creates one with a random password. */
    String readOrCreate(String role) {
        Path file = of(role);
        try {
            if (!Files.exists(file)) {
                return create(file);
            }
            requirePrivate(file);
            return TextFiles.password(file);
        } catch (IOException e) {
            throw CommandException.usage(RoleOptions.NAME + ": cannot use " + file + ": " + FileErrors.reason(e), e);
        }
    }

    /** Refuses a file that another user could have read, or could have planted in order to choose a role's password. */
    private void requirePrivate(Path file) throws IOException {
        String owner = Files.getOwner(file).getName();
        // Skip the owner check if our user id has no name, as is common in containers. Such a user is not root, so it
        // can read a private file only if it owns the file.
        if (!owner.equals(user) && !user.equals(OperatingSystemUser.NAMELESS)) {
            throw failure(
                    file + " belongs to " + owner + " instead of " + user + "; remove it, or name another directory");
        }
        if (!OWNER_ONLY.containsAll(Files.getPosixFilePermissions(file))) {
            throw failure("other users have access to " + file + "; run 'chmod 600' on it, or remove it");
        }
        PosixFileAttributes parent = Files.readAttributes(directory, PosixFileAttributes.class);
        if (!List.of(owner, "root").contains(parent.owner().getName())
                || !Collections.disjoint(parent.permissions(), WRITE_BY_OTHERS)) {
            throw failure("other users can replace " + file
                    + "; remove it, or move it to a directory that only you can change");
        }
    }

    private String create(Path file) throws IOException {
        Files.createDirectories(directory, PosixFilePermissions.asFileAttribute(OWNER_ONLY));
        byte[] random = new byte[RANDOM_BYTES];
        new SecureRandom().nextBytes(random);
        String password = HexFormat.of().formatHex(random);
        String line = password + "\n";
        new ResultFile(RoleOptions.NAME, file).writePrivately(out -> out.write(line.getBytes(StandardCharsets.UTF_8)));
        return password;
    }

    private static CommandException failure(String message) {
        return CommandException.usage(RoleOptions.NAME + ": " + message + ". No role was created");
    }
}
