package dev.shelfmark.simulation;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The files that outlive a broker's process. */
final class Disk {

    private static final String JOURNAL = "shelfmark-journal";

    final Map<String, List<String>> files = new HashMap<>();
    boolean isFull;

    /** Until when no sync of the journal ends, by the simulation's clock. */
    long hangsUntilNanos;

    /** Ends the process in the middle of its next append, which then leaves only half a line. */
    @Nullable
    Runnable powerFailure;

    static Disk empty() {
        return new Disk();
    }

    Disk copy() {
        Disk copy = new Disk();
        files.forEach((name, lines) -> copy.files.put(name, new ArrayList<>(lines)));
        return copy;
    }

    /** Puts the journal of another disk in the place of this one's, or removes it if that disk has none. */
    void takeJournalOf(Disk other) {
        files.compute(JOURNAL, (name, lines) -> other.copy().files.get(name));
    }

    void write(String name, List<String> lines) throws IOException {
        requireSpace();
        files.put(name, new ArrayList<>(lines));
    }

    void append(String name, List<String> lines) throws IOException {
        requireSpace();
        List<String> file = files.get(name);
        if (file == null) {
            throw new NoSuchFileException(name);
        }
        Runnable failure = powerFailure;
        powerFailure = null;
        if (failure == null) {
            file.addAll(lines);
        } else {
            file.add(lines.get(0).substring(0, lines.get(0).length() / 2));
            failure.run();
        }
    }

    private void requireSpace() throws IOException {
        if (isFull) {
            throw new IOException("No space left on device");
        }
    }
}
