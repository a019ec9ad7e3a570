package dev.shelfmark.tool.cli.failure;

import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Describes file errors. For the most common ones, the message of Java's exception is only the file's name. */
public final class FileErrors {

    private FileErrors() {}

    /** Says why a file could not be read or written. */
    public static String reason(IOException e) {
        if (e instanceof NoSuchFileException missing) {
            return "there is no " + missing.getFile();
        } else if (e instanceof AccessDeniedException denied) {
            return "access to " + denied.getFile() + " is denied";
        } else if (e instanceof DirectoryNotEmptyException directory) {
            return directory.getFile() + " is a directory";
        } else if (e instanceof CharacterCodingException) {
            return "it is not text in UTF-8";
        }
        boolean nameOnly = e instanceof FileSystemException problem && problem.getReason() == null;
        return nameOnly || e.getMessage() == null ? e.toString() : e.getMessage();
    }

    /**
     * Fails if a result file cannot be written. Call it before doing any work.
     *
     * @param option the option that names the file
     */
    public static void ensureWritable(String option, Path file) {
        if (Files.isDirectory(file)) {
            throw ToolFailure.usage(option + ": " + file + " is a directory; name a file in it");
        }
        // Results are moved into place, which would replace the link or the device itself.
        if (Files.isSymbolicLink(file) || (Files.exists(file) && !Files.isRegularFile(file))) {
            throw ToolFailure.usage(option + ": " + file + " is a link, a device or a pipe; name a regular file");
        }
        Path directory = file.toAbsolutePath().getParent();
        if (directory == null || !Files.isDirectory(directory)) {
            throw ToolFailure.usage(option + ": can't write " + file + ": there is no directory " + directory);
        }
        Path written = Files.exists(file) ? file : directory;
        if (!Files.isWritable(written)) {
            throw ToolFailure.usage(option + ": can't write " + file + ": access to " + written + " is denied");
        }
    }
}
