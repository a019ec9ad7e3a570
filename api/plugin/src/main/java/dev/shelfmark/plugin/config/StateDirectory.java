package dev.shelfmark.plugin.config;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The text files that a broker keeps across restarts. */
public interface StateDirectory {

    Path path();

    /** Returns the lines of a file, or empty if the file is missing or the directory cannot be entered. */
    Optional<List<String>> read(String name) throws IOException;

    /** Replaces a file atomically and durably, so a crash leaves either the old file or the new one. */
    void write(String name, List<String> lines) throws IOException;

    /** Appends lines to an existing file, and syncs it. After a crash, the lines may be only partly written. */
    void append(String name, List<String> lines) throws IOException;
}
