package dev.shelfmark.tool.support.cli;

import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;

/**
 * An output file of a command. The constructor fails if the file cannot be written, so create this object before doing
 * any work.
 *
 * @param option the option that names the file, for error messages
 */
public record ResultFile(String option, Path file) {
    private static final String PREFIX = ".shelfmark-";
    private static final String SUFFIX = ".tmp";

    /** Produces the contents of a file. */
    public interface Content {
        /** Writes all of the contents, and leaves the stream open. */
        void writeTo(OutputStream out) throws IOException;
    }

    public ResultFile {
        requireWritable(option, file);
    }

    /** Fails unless the file is a regular one that can be written, or can be created. */
    public static void requireWritable(String option, Path file) {
        if (Files.isDirectory(file)) {
            throw CommandException.usage(option + ": " + file + " is a directory; give the path of a file");
        }
        // We write by renaming a temporary file, which would replace the link or the device itself.
        if (Files.isSymbolicLink(file) || (Files.exists(file) && !Files.isRegularFile(file))) {
            throw CommandException.usage(
                    option + ": " + file + " is a link, a device or a pipe; give the path of a regular file");
        }
        Path directory = file.toAbsolutePath().getParent();
        if (directory == null || !Files.isDirectory(directory)) {
            throw CommandException.usage(option + ": cannot write " + file + ": there is no directory " + directory);
        }
        Path written = Files.exists(file) && Files.isWritable(directory) ? file : directory;
        if (!Files.isWritable(written)) {
            throw CommandException.usage(option + ": cannot write " + file + ": access to " + written + " is denied");
        }
    }

    /**
     * Replaces the file atomically, so that nobody sees it half written. The new file grants no more access than the
     * old one did.
     */
    public void write(Content content) {
        replace(content, "rw-rw-rw-");
    }

    /** Replaces the file atomically with one that only its owner can read, and that survives a power loss. */
    public void writePrivately(Content content) {
        replace(content, "rw-------");
        // Only the operating system's own file system has directories that can be opened, and not on Windows.
        if (file.getFileSystem().equals(FileSystems.getDefault()) && File.separatorChar == '/') {
            try (FileChannel entries = FileChannel.open(directory())) {
                entries.force(true);
            } catch (IOException e) {
                throw cannotWrite(e);
            }
        }
    }

    private CommandException cannotWrite(IOException e) {
        return CommandException.usage(option + ": cannot write " + file + ": " + FileErrors.reason(e), e);
    }

    /** Deletes the temporary files in the directory that are so old that their command must have been killed. */
    public void deleteLeftovers(Instant now) throws IOException {
        try (DirectoryStream<Path> temporary = Files.newDirectoryStream(directory(), PREFIX + "[0-9]*" + SUFFIX)) {
            for (Path other : temporary) {
                if (Files.getLastModifiedTime(other).toInstant().isBefore(now.minus(Duration.ofDays(1)))) {
                    Files.deleteIfExists(other);
                }
            }
        }
    }

    private Path directory() {
        return file.resolveSibling(".");
    }

    /**
     * Gives the new file the same group as the old one, because the same permissions with a different group would let
     * other people read it.
     */
    private void keepGroup(Path next) throws IOException {
        if (!Files.exists(file)) {
            return;
        }
        GroupPrincipal group =
                Files.readAttributes(file, PosixFileAttributes.class).group();
        PosixFileAttributeView attributes = Files.getFileAttributeView(next, PosixFileAttributeView.class);
        if (attributes.readAttributes().group().equals(group)) {
            return;
        }
        try {
            attributes.setGroup(group);
        } catch (FileSystemException e) {
            throw CommandException.usage(
                    option + ": cannot keep the group " + group.getName() + " of " + file
                            + "; run the command as a member of it, or remove the file",
                    e);
        }
    }

    private void replace(Content content, String permissions) {
        Set<PosixFilePermission> mode = PosixFilePermissions.fromString(permissions);
        try {
            if (Files.exists(file)) {
                mode.retainAll(Files.getPosixFilePermissions(file));
            }

            Path next = Files.createTempFile(directory(), PREFIX, SUFFIX, PosixFilePermissions.asFileAttribute(mode));
            try (FileChannel channel = FileChannel.open(next, StandardOpenOption.WRITE)) {
                keepGroup(next);
                content.writeTo(Channels.newOutputStream(channel));
                channel.force(true);
                if (Files.exists(file)) {
                    // Set the permissions again, because the umask may have locked out readers of the old file.
                    Files.setPosixFilePermissions(next, mode);
                }
                Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
            } finally {
                Files.deleteIfExists(next);
            }
        } catch (IOException e) {
            throw cannotWrite(e);
        }
    }
}
