package dev.shelfmark.tool.clean;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.google.common.hash.Hashing;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.storage.bucket.StoredObject;
import dev.shelfmark.tool.storage.bucket.StoredSegment;
import dev.shelfmark.tool.support.cli.BoundedLines;
import dev.shelfmark.tool.support.console.Json;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/** The plan file of {@code clean}, which has one line of JSON for each segment whose objects are to be deleted. */
final class CleanPlan {

    private final OutputStream out;

    CleanPlan(OutputStream out) {
        this.out = out;
    }

    /**
     * One line of the plan. It includes the kind of finding, so that objects are only deleted for the reason that the
     * operator has seen.
     */
    record Item(FindingType kind, String cluster, String topic, List<StoredObject> objects) {

        static Item of(Finding finding) {
            Finding.Place place = finding.place();
            return new Item(finding.kind(), place.clusterId(), place.topic(), entries(finding.objects()));
        }

        private byte[] line() {
            return (Json.line(this) + "\n").getBytes(StandardCharsets.UTF_8);
        }

        private long fingerprint() {
            return Hashing.sha256().hashBytes(line()).asLong();
        }
    }

    /**
     * Returns a segment's objects in the form that a plan records. Times are truncated to whole seconds, because some
     * listings have no fractions.
     */
    static List<StoredObject> entries(StoredSegment segment) {
        return segment.objects().stream()
                .map(object -> new StoredObject(
                        object.key(), object.size(), object.lastModified().truncatedTo(ChronoUnit.SECONDS)))
                .toList();
    }

    void add(List<Finding> findings, Consumer<Finding> planned) {
        try {
            for (Finding finding : findings) {
                out.write(Item.of(finding).line());
                planned.accept(finding);
            }
        } catch (IOException e) {
            throw CommandException.usage("cannot write the plan: " + FileErrors.reason(e), e);
        }
    }

    /**
     * Reads a saved plan, and returns a predicate that matches the findings in it. The plan only filters current
     * findings, so editing it can spare objects, but cannot delete any that the rules want to keep. Only an eight-byte
     * hash of each line is kept in memory.
     */
    static Predicate<Finding> approvedBy(Path saved) {
        LongStream.Builder lines = LongStream.builder();
        try (InputStream in = Files.newInputStream(saved)) {
            BoundedLines.forEach(
                    in, (line, number) -> lines.add(parse(line, number, saved).fingerprint()));
        } catch (IOException e) {
            throw CommandException.usage(
                    "cannot read the plan " + saved + ": " + FileErrors.reason(e)
                            + "; run the command without --yes first",
                    e);
        }
        long[] approved = lines.build().sorted().toArray();
        return finding -> finding.action() != null
                && Arrays.binarySearch(approved, Item.of(finding).fingerprint()) >= 0;
    }

    private static Item parse(String line, long number, Path saved) {
        String foreign = "--plan: line " + number + " of " + saved + " was not written by 'shelfmark clean'";
        try {
            return Optional.ofNullable(Json.MAPPER.readValue(line, Item.class))
                    .orElseThrow(() -> CommandException.usage(foreign));
        } catch (JsonProcessingException e) {
            throw CommandException.usage(foreign, e);
        }
    }
}
