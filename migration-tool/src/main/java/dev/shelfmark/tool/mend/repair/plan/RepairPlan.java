package dev.shelfmark.tool.mend.repair.plan;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.tool.cli.failure.FileErrors;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;

/** Writes and reads the file of a plan, which has one line of JSON per item. Reading does not load the whole file. */
public final class RepairPlan implements AutoCloseable {

    private static final ObjectMapper MAPPER = new ObjectMapper();

    private final Path file;
    private final Writer out;

    /** Creates the file, or replaces an existing one. */
    public RepairPlan(Path file) {
        this.file = file;
        try {
            this.out = Files.newBufferedWriter(file);
        } catch (IOException e) {
            throw failed(file, e);
        }
    }

    public void add(RepairItem item) {
        try {
            out.write(RepairItemCodec.line(item));
            out.write('\n');
        } catch (IOException e) {
            throw failed(file, e);
        }
    }

    private static ToolFailure failed(Path file, IOException e) {
        return ToolFailure.usage("--plan: can't write " + file + ": " + FileErrors.reason(e), e);
    }

    @Override
    public void close() {
        try {
            out.close();
        } catch (IOException e) {
            throw failed(file, e);
        }
    }

    /**
     * Passes on the items of a plan in order.
     *
     * @throws ToolFailure at the first invalid line, after the items before it were passed on
     */
    public static void read(Path file, Consumer<RepairItem> items) {
        long number = 0;
        try (BufferedReader lines = Files.newBufferedReader(file)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                number++;
                items.accept(item(file, number, line));
            }
        } catch (IOException e) {
            throw ToolFailure.usage("can't read the plan " + file + ": " + FileErrors.reason(e), e);
        }
    }

    private static RepairItem item(Path file, long number, String line) {
        try {
            return RepairItemCodec.item(MAPPER.readTree(line));
        } catch (JsonProcessingException | RuntimeException e) {
            throw ToolFailure.usage(
                    "line " + number + " of " + file + " is not what 'shelfmark repair --plan' writes", e);
        }
    }
}
