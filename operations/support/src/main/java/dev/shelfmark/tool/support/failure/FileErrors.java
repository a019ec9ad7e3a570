package dev.shelfmark.tool.support.failure;

import dev.shelfmark.errors.Causes;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.NoSuchFileException;

/**
 * Describes file errors in words, because the message of Java's most common file exceptions is just the file's name.
 */
public final class FileErrors {

    private FileErrors() {}

    /** Says why a file could not be read or written. */
    public static String reason(IOException e) {
        if (e instanceof NoSuchFileException missing) {
            return "there is no " + missing.getFile();
        } else if (e instanceof AccessDeniedException denied) {
            return "access to " + denied.getFile() + " is denied to the user who runs this command";
        } else if (e instanceof DirectoryNotEmptyException directory) {
            return directory.getFile() + " is a directory";
        } else if (e instanceof CharacterCodingException) {
            return "it is not valid UTF-8";
        }
        return Causes.ofFile(e);
    }
}
