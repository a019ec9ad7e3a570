package dev.shelfmark.soak.differential;

import dev.shelfmark.compat.broker.FileTrees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A segment in the remote storage, as its manifest describes it. */
record StoredSegment(String manifest, long startOffset, long endOffset, long maxTimestampMs) {

    private static final Pattern FIELDS =
            Pattern.compile("\"startOffset\":(\\d+),\"endOffset\":(\\d+),\"maxTimestampMs\":(-?\\d+)");

    /** Returns the segments in a partition's directory, by start offset. */
    static List<StoredSegment> in(Path directory) {
        return manifests(directory).stream()
                .map(directory::resolve)
                .flatMap(StoredSegment::read)
                .toList();
    }

    /** Returns the names of the manifests in a partition's directory, sorted. */
    static List<String> manifests(Path directory) {
        return FileTrees.names(directory).stream()
                .filter(name -> name.endsWith(".rsm-manifest"))
                .toList();
    }

    private static Stream<StoredSegment> read(Path manifest) {
        try {
            return FIELDS.matcher(Files.readString(manifest))
                    .results()
                    .map(fields -> new StoredSegment(
                            manifest.getFileName().toString(),
                            Long.parseLong(fields.group(1)),
                            Long.parseLong(fields.group(2)),
                            Long.parseLong(fields.group(3))));
        } catch (NoSuchFileException deletedMeanwhile) {
            return Stream.empty();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + manifest, e);
        }
    }

    @Override
    public String toString() {
        return startOffset + "-" + endOffset;
    }
}
