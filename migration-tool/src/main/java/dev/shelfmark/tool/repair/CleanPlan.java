package dev.shelfmark.tool.repair;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.MappingIterator;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.tool.bucket.StoredObject;
import dev.shelfmark.tool.bucket.StoredSegment;
import dev.shelfmark.tool.cli.console.Json;
import dev.shelfmark.tool.cli.failure.FileErrors;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/** The file that names the segments whose objects are to be deleted, with a line of JSON for each. */
record CleanPlan(OutputStream out) {

    private static final ObjectMapper JSON = new ObjectMapper();

    /** A line. It names the reason, so that an object is deleted only for the one that the operator has seen. */
    record Item(Kind kind, String cluster, String topic, List<Entry> objects) {

        static Item of(Finding finding) {
            Finding.Place place = finding.place();
            return new Item(finding.kind(), place.clusterId(), place.topic(), Entry.of(finding.objects()));
        }

        private byte[] line() {
            return (Json.line(this) + "\n").getBytes(StandardCharsets.UTF_8);
        }

        private long fingerprint() {
            UUID hash = UUID.nameUUIDFromBytes(line());
            return hash.getMostSignificantBits() ^ hash.getLeastSignificantBits();
        }
    }

    /** An object. Its time is in whole seconds, because some listings have no fractions. */
    record Entry(String key, long size, String lastModified) {

        static List<Entry> of(StoredSegment segment) {
            return segment.files().values().stream()
                    .sorted(Comparator.comparing(StoredObject::key))
                    .map(object -> new Entry(
                            object.key(),
                            object.size(),
                            object.lastModified()
                                    .truncatedTo(ChronoUnit.SECONDS)
                                    .toString()))
                    .toList();
        }
    }

    void add(List<Finding> findings, Consumer<Finding> planned) {
        try {
            for (Finding finding : findings) {
                out.write(Item.of(finding).line());
                planned.accept(finding);
            }
        } catch (IOException e) {
            throw ToolFailure.usage("can't write the plan: " + FileErrors.reason(e), e);
        }
    }

    /**
     * Reads a saved plan, and returns which findings it names. So an edited plan can only make fewer objects go. Needs
     * eight bytes for each line.
     */
    static Predicate<Finding> approvedBy(Path saved) {
        LongStream.Builder lines = LongStream.builder();
        try (MappingIterator<Item> items = JSON.readerFor(Item.class).readValues(Files.newInputStream(saved))) {
            while (items.hasNextValue()) {
                lines.add(items.nextValue().fingerprint());
            }
        } catch (JsonProcessingException e) {
            throw ToolFailure.usage("--plan: " + saved + " is not what 'shelfmark clean' writes", e);
        } catch (IOException e) {
            throw ToolFailure.usage(
                    "can't read the plan: " + FileErrors.reason(e) + "; run the command without --yes first", e);
        }
        long[] approved = lines.build().sorted().toArray();
        return finding -> Arrays.binarySearch(approved, Item.of(finding).fingerprint()) >= 0;
    }
}
