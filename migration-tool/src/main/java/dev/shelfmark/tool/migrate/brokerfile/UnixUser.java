package dev.shelfmark.tool.migrate.brokerfile;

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
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The operating system user that runs a broker, for checking whether the broker can read its files. The command often
 * runs as root, who can read every file, so the fact that the command can read a file does not mean that the broker
 * can.
 *
 * @param groups the groups that the user is known to be in
 * @param mayHaveMoreGroups true if the system could not list the user's groups
 */
record UnixUser(UserPrincipal user, Set<GroupPrincipal> groups, boolean mayHaveMoreGroups) {

    /**
     * A file or directory whose permissions keep the user from reading a file.
     *
     * @param isCertain false if an unknown group might let the user in. Java cannot see access control lists, and we
     *     start no program to ask about them, because a file that we distrust may have named the path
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
     * determined.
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
                .map(written -> of(written.owner(), written.group()));
    }

    /** Looks up a user's groups, and adds that of the broker's files, which a service manager may have assigned. */
    static UnixUser of(UserPrincipal user, GroupPrincipal ofItsFiles) {
        Optional<Set<GroupPrincipal>> listed = UnixGroups.of(user);
        Set<GroupPrincipal> groups = new HashSet<>(listed.orElse(Set.of()));
        groups.add(ofItsFiles);
        return new UnixUser(user, groups, listed.isEmpty());
    }

    boolean isNamed(String name) {
        return user.getName().equals(name);
    }

    /** Returns what keeps this user from reading an existing file or listing a directory: its own or a parent's permissions. */
    Optional<Barrier> barrierTo(Path file) {
        Set<Path> way = new LinkedHashSet<>();
        for (Path end : List.of(file.toAbsolutePath(), withoutLinks(file))) {
            for (Path step = end; step != null; step = step.getParent()) {
                way.add(step);
            }
        }
        List<Barrier> barriers = Stream.concat(
                        way.stream().filter(Files::isDirectory).map(step -> barrierAt(step, true)),
                        Stream.of(barrierAt(file, false)))
                .flatMap(Optional::stream)
                .toList();
        return barriers.stream().filter(Barrier::isCertain).findFirst().or(barriers.stream()::findFirst);
    }

    private Optional<Barrier> barrierAt(Path path, boolean toEnter) {
        PosixFileAttributes attributes = attributes(path);
        Set<PosixFilePermission> granted = attributes.permissions();
        boolean ownerMay = granted.contains(toEnter ? OWNER_EXECUTE : OWNER_READ);
        boolean groupMay = granted.contains(toEnter ? GROUP_EXECUTE : GROUP_READ);
        boolean othersMay = granted.contains(toEnter ? OTHERS_EXECUTE : OTHERS_READ);
        if (attributes.owner().equals(user)) {
            return ownerMay ? Optional.empty() : Optional.of(new Barrier(path, attributes, true));
        }
        if (groups.contains(attributes.group()) ? groupMay : othersMay) {
            return Optional.empty();
        }
        boolean mayBeLetIn = groupMay && mayHaveMoreGroups;
        return Optional.of(new Barrier(path, attributes, !mayBeLetIn));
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
