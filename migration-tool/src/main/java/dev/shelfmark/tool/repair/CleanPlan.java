package dev.shelfmark.tool.repair;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.tool.bucket.StoredObject;
import dev.shelfmark.tool.bucket.StoredSegment;
import dev.shelfmark.tool.cli.console.Human;
import dev.shelfmark.tool.cli.console.Json;
import dev.shelfmark.tool.cli.failure.FileErrors;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/** The segments whose objects are to be deleted, as a line of JSON each in a temporary file. */
final class CleanPlan implements AutoCloseable {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int BATCH = 200;

    /** A line. It names the reason, so that an object is deleted only for the one that the operator has seen. */
    record Item(Kind kind, String cluster, String topic, List<Entry> objects) {

        static Item of(Finding finding) {
            StoredSegment segment = ((Finding.DeleteObjects) Objects.requireNonNull(finding.action())).objects();
            return new Item(
                    finding.kind(), finding.place().clusterId(), finding.place().topic(), Entry.of(segment));
        }

        private long fingerprint() {
            UUID hash = UUID.nameUUIDFromBytes(Json.line(this).getBytes(StandardCharsets.UTF_8));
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

    private final Path file;
    private final Writer out;
    private long objects;
    private long bytes;

    CleanPlan(Path workDirectory) {
        try {
            file = Files.createTempFile(workDirectory, "shelfmark-plan-", ".jsonl");
            out = Files.newBufferedWriter(file);
        } catch (IOException e) {
            throw failed(e);
        }
    }

    /**
     * Reads a saved plan, and returns which findings it names. So an edited plan can only make fewer objects go. Needs
     * eight bytes for each line.
     */
    static Predicate<Finding> approvedBy(Path saved) {
        LongStream.Builder lines = LongStream.builder();
        read(saved, item -> lines.add(item.fingerprint()));
        long[] approved = lines.build().sorted().toArray();
        return finding -> Arrays.binarySearch(approved, Item.of(finding).fingerprint()) >= 0;
    }

    private static void read(Path from, Consumer<Item> items) {
        try (BufferedReader lines = Files.newBufferedReader(from)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (!line.isBlank()) {
                    items.accept(JSON.readValue(line, Item.class));
                }
            }
        } catch (JsonProcessingException e) {
            throw ToolFailure.usage("--plan: " + from + " is not what 'shelfmark clean' writes", e);
        } catch (IOException e) {
            throw ToolFailure.usage(
                    "can't read the plan: " + FileErrors.reason(e) + "; run the command without --yes first", e);
        }
    }

    void add(Finding finding) {
        Item item = Item.of(finding);
        objects += item.objects().size();
        bytes += item.objects().stream().mapToLong(Entry::size).sum();
        try {
            out.write(Json.line(item) + "\n");
            out.flush();
        } catch (IOException e) {
            throw failed(e);
        }
    }

    void saveAs(Path target) {
        try (OutputStream saved = Files.newOutputStream(target)) {
            Files.copy(file, saved);
        } catch (IOException e) {
            throw failed(e);
        }
    }

    void forEachBatch(Consumer<List<Item>> batches) {
        List<Item> batch = new ArrayList<>();
        read(file, item -> {
            batch.add(item);
            if (batch.size() == BATCH) {
                batches.accept(batch);
                batch.clear();
            }
        });
        batches.accept(batch);
    }

    private static ToolFailure failed(IOException e) {
        return ToolFailure.usage("can't write the plan: " + FileErrors.reason(e), e);
    }

    @Override
    public String toString() {
        return Human.count(objects) + " objects of " + Human.bytes(bytes);
    }

    @Override
    public void close() {
        try (out) {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            throw failed(e);
        }
    }
}
