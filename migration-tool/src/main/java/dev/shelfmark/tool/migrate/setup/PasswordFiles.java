package dev.shelfmark.tool.migrate.setup;

import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Set;

/**
 * The passwords of new roles, each in a file that only its owner can read. A password is on disk before its role exists,
 * and no file is ever replaced. So a run that is killed leaves no role whose password is lost.
 */
record PasswordFiles(Path directory) {

    private static final int RANDOM_BYTES = 24;
    private static final Set<PosixFilePermission> OWNER_ONLY = PosixFilePermissions.fromString("rwx------");

    Path of(String role) {
        return directory.resolve(role + ".password");
    }

    /** Returns the password in a role's file, after it has written a random one if there is no file. */
    String readOrCreate(String role) {
        Path file = of(role);
        try {
            if (!Files.exists(file)) {
                create(file);
            }
            if (!OWNER_ONLY.containsAll(Files.getPosixFilePermissions(file))) {
                throw failure("other users have access to " + file + "; run 'chmod 600' on it, or remove it");
            }
            return Files.readString(file)
                    .lines()
                    .findFirst()
                    .filter(password -> !password.isBlank())
                    .orElseThrow(() -> failure("the first line of " + file + " is empty; remove the file"));
        } catch (IOException e) {
            throw CommandException.usage(RoleOptions.NAME + ": cannot use " + file + ": " + FileErrors.reason(e), e);
        }
    }

    private void create(Path file) throws IOException {
        Files.createDirectories(directory, PosixFilePermissions.asFileAttribute(OWNER_ONLY));
        byte[] random = new byte[RANDOM_BYTES];
        new SecureRandom().nextBytes(random);
        String line = HexFormat.of().formatHex(random) + "\n";
        new ResultFile(RoleOptions.NAME, file).writePrivately(out -> out.write(line.getBytes(StandardCharsets.UTF_8)));
        // The file's name must survive a power loss too.
        try (FileChannel entries = FileChannel.open(directory)) {
            entries.force(true);
        }
    }

    private static CommandException failure(String message) {
        return CommandException.usage(RoleOptions.NAME + ": " + message + ". No role was created");
    }
}
