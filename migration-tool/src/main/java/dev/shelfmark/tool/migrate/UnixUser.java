package dev.shelfmark.tool.migrate;

import static java.nio.file.attribute.PosixFilePermission.GROUP_EXECUTE;
import static java.nio.file.attribute.PosixFilePermission.GROUP_READ;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_EXECUTE;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_READ;
import static java.nio.file.attribute.PosixFilePermission.OWNER_EXECUTE;
import static java.nio.file.attribute.PosixFilePermission.OWNER_READ;

import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The operating system user that runs a broker, for checking whether the broker can read its files. The command often
 * runs as root, who can read every file, so the fact that the command can read a file does not mean that the broker
 * can.
 */
record UnixUser(UserPrincipal user, GroupPrincipal group) {

    /**
     * A file or directory whose permissions keep the user from reading a file.
     *
     * @param isCertain false if a supplementary group or an access control list might let the user in
     */
    record Barrier(Path path, PosixFileAttributes attributes, boolean isCertain) {
        @Override
        public String toString() {
            return path + " has the permissions " + PosixFilePermissions.toString(attributes.permissions())
                    + " and belongs to " + attributes.owner() + ":" + attributes.group();
        }
    }

    /**
     * Infers the broker's user from the owner of the files in a log directory. Returns empty if the owner cannot be
     * determined, or if there is nothing to check because the broker runs as root or as this command's user.
     */
    static Optional<UnixUser> of(Path logDirectory) {
        // Prefer the checkpoint, which the broker itself writes. The owner of meta.properties may be root, if root
        // formatted the directory.
        return Stream.of("recovery-point-offset-checkpoint", "meta.properties")
                .map(logDirectory::resolve)
                .filter(file ->
                        Files.exists(file) && Files.getFileAttributeView(file, PosixFileAttributeView.class) != null)
                .findFirst()
                .map(UnixUser::attributes)
                .filter(written -> !List.of("root", System.getProperty("user.name", "root"))
                        .contains(written.owner().getName()))
                .map(written -> new UnixUser(written.owner(), written.group()));
    }

    /** Returns what keeps this user from reading an existing file: the file itself, or a directory on the way to it. */
    Optional<Barrier> barrierTo(Path file) {
        Set<Path> way = new LinkedHashSet<>();
        for (Path end : List.of(file.toAbsolutePath(), withoutLinks(file))) {
            for (Path step = end; step != null; step = step.getParent()) {
                way.add(step);
            }
        }
        List<Barrier> barriers =
                way.stream().flatMap(step -> barrierAt(step).stream()).toList();
        return barriers.stream().filter(Barrier::isCertain).findFirst().or(barriers.stream()::findFirst);
    }

    private Optional<Barrier> barrierAt(Path path) {
        PosixFileAttributes attributes = attributes(path);
        Set<PosixFilePermission> granted = attributes.permissions();
        boolean isDirectory = attributes.isDirectory();
        boolean ownerMay = granted.contains(isDirectory ? OWNER_EXECUTE : OWNER_READ);
        boolean groupMay = granted.contains(isDirectory ? GROUP_EXECUTE : GROUP_READ);
        boolean othersMay = granted.contains(isDirectory ? OTHERS_EXECUTE : OTHERS_READ);
        if (attributes.owner().equals(user)) {
            return ownerMay ? Optional.empty() : Optional.of(new Barrier(path, attributes, true));
        }
        if (attributes.group().equals(group) ? groupMay : othersMay) {
            return Optional.empty();
        }
        // The group permissions also act as the mask of a POSIX access control list, so if they deny access, no entry
        // in the list can grant it.
        return Optional.of(new Barrier(path, attributes, !groupMay));
    }

    private static PosixFileAttributes attributes(Path path) {
        try {
            return Files.readAttributes(path, PosixFileAttributes.class);
        } catch (IOException e) {
            throw unreadable(path, e);
        }
    }

    private static Path withoutLinks(Path path) {
        try {
            return path.toRealPath();
        } catch (IOException e) {
            throw unreadable(path, e);
        }
    }

    private static CommandException unreadable(Path path, IOException failure) {
        return CommandException.usage(
                "cannot read the permissions of " + path + ": " + FileErrors.reason(failure), failure);
    }
}
