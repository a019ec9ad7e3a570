package dev.shelfmark.compat.releases;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.module.ModuleDescriptor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What releases have recorded of themselves, each in a directory that has its version as name. A release records only
 * what differs from the earlier recordings.
 */
public final class Releases {

    static final Path DIRECTORY = Path.of("src/test/releases");

    private Releases() {}

    /** Returns the file or directory with this name from each release that has recorded one. */
    public static List<Path> recorded(String name) throws IOException {
        try (Stream<Path> releases = Files.list(DIRECTORY)) {
            List<Path> found = releases.sorted()
                    .map(release -> release.resolve(name))
                    .filter(Files::exists)
                    .toList();
            assertThat(found).as("the recordings of " + name).isNotEmpty();
            return found;
        }
    }

    /** Returns the newest recording of this name, which also holds for the releases after the one that made it. */
    static Path newest(String name) throws IOException {
        return Collections.max(
                recorded(name),
                Comparator.comparing(recording -> ModuleDescriptor.Version.parse(
                        DIRECTORY.relativize(recording).getName(0).toString())));
    }

    /** Creates and returns the directory of the release that {@code -Dshelfmark.record=VERSION} names. */
    static Optional<Path> toRecord() throws IOException {
        String version = System.getProperty("shelfmark.record");
        return version == null ? Optional.empty() : Optional.of(Files.createDirectories(DIRECTORY.resolve(version)));
    }
}
