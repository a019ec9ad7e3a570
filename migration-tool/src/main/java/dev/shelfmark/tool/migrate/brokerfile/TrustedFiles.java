package dev.shelfmark.tool.migrate.brokerfile;

import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Decides whether {@code migrate} or {@code rollback} may take the bucket's settings from a broker's file, in the manner of sshd's {@code
 * StrictModes}: nobody but root and the operator may be able to change the file, or any directory on the way to it. The
 * command may run as root, and such a file can tell it to read any file and to send credentials to any address.
 *
 * <p>Ask before you read a file. If there is no objection, nobody else can swap the file afterwards.
 *
 * @param users the names of the users whose files are trusted
 */
public record TrustedFiles(Set<String> users) {

    /** The group's bits are also the mask of a POSIX access control list, so they cover every entry in such a list. */
    private static final int WRITE_BY_OTHERS = 0b000_010_010;

    private static final int STICKY = 0b001_000_000_000;

    /** Linux gives up after as many. */
    private static final int MOST_LINKS = 40;

    /** Trusts root, the user of this process, and the user who has called {@code sudo}. */
    public static TrustedFiles of(ToolContext context) {
        String caller = context.environment().getOrDefault("SUDO_USER", "root");
        return new TrustedFiles(Set.copyOf(List.of("root", System.getProperty("user.name", "root"), caller)));
    }

    /** A broker's file that describes the bucket decides where the operator's credentials for the bucket are sent. */
    public void requireForBucket(Path brokersFile) {
        objectionToBrokersFile(brokersFile).ifPresent(distrust -> {
            throw CommandException.usage("the bucket's settings in " + brokersFile + " were not used, because "
                    + distrust + ". Set 'bucket' to the bucket's address instead (docs/reference/bucket.md)");
        });
    }

    /** Says who else can change a broker's file, or a file in one of its placeholders. */
    public Optional<String> objectionToBrokersFile(Path file) {
        return objectionTo(file)
                .or(() -> BrokerFile.read(file)
                        .filesInPlaceholders()
                        .flatMap(named -> objectionTo(named).stream())
                        .findFirst());
    }

    /** Says who else can change a file or the way to it, or can create the file if it is missing. */
    Optional<String> objectionTo(Path file) {
        try {
            return follow(file.toAbsolutePath());
        } catch (NoSuchFileException e) {
            // A link in /proc can lead to a pipe or a deleted file, although the name that it shows does not exist.
            return Files.exists(file) ? Optional.of(file + " is not an ordinary file") : Optional.empty();
        } catch (IOException e) {
            return Optional.of("the permissions of " + file + " cannot be read (" + FileErrors.reason(e) + ")");
        }
    }

    /** Takes one name at a time, as the kernel does, so that the directories of a link and of its target both count. */
    private Optional<String> follow(Path path) throws IOException {
        Deque<Path> names = new ArrayDeque<>();
        path.forEach(names::add);
        Path reached = Objects.requireNonNull(path.getRoot());
        int links = 0;
        while (!names.isEmpty()) {
            Path next = reached.resolve(names.remove()).normalize();
            // In a sticky directory such as /tmp, others cannot replace our subdirectories. A file is different,
            // because they may have moved or linked it there.
            boolean isPinned = (mode(reached) & STICKY) != 0 && isOurDirectory(next);
            Optional<String> objection = whoElseChanges(reached, isPinned);
            if (objection.isPresent()) {
                return objection;
            }
            if (!Files.isSymbolicLink(next)) {
                reached = next;
            } else if (++links > MOST_LINKS) {
                throw new IOException("too many symbolic links");
            } else {
                Path target = Files.readSymbolicLink(next);
                for (int i = target.getNameCount() - 1; i >= 0; i--) {
                    names.push(target.getName(i));
                }
                reached = Objects.requireNonNullElse(target.getRoot(), reached);
            }
        }
        return whoElseChanges(reached, false);
    }

    private Optional<String> whoElseChanges(Path path, boolean onlyOwnerCounts) throws IOException {
        String owner = Files.getOwner(path, LinkOption.NOFOLLOW_LINKS).getName();
        if (!users.contains(owner)) {
            return Optional.of("the user " + owner + " can change " + path);
        }
        return onlyOwnerCounts || (mode(path) & WRITE_BY_OTHERS) == 0
                ? Optional.empty()
                : Optional.of("users other than its owner can change " + path);
    }

    /** Looks only once, because others may be swapping an entry of their own between a directory and a link. */
    private boolean isOurDirectory(Path path) throws IOException {
        try {
            PosixFileAttributes found =
                    Files.readAttributes(path, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
            return found.isDirectory() && users.contains(found.owner().getName());
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    private static int mode(Path path) throws IOException {
        return (Integer) Files.getAttribute(path, "unix:mode", LinkOption.NOFOLLOW_LINKS);
    }
}
