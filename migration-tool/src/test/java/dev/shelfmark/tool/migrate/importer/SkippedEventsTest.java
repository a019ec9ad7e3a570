package dev.shelfmark.tool.migrate.importer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.tool.support.kafka.MetadataRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Root writes this file under a name that others can predict. */
final class SkippedEventsTest {

    private final Path file;
    private final Path victim;
    private final SkippedEvents skipped;

    SkippedEventsTest(@TempDir Path directory) {
        file = directory.resolve("skipped.jsonl");
        victim = directory.resolve("victim");
        skipped = new SkippedEvents(file);
    }

    private void skipAnEvent() {
        skipped.add(new MetadataRecord(0, 7, 0, null), null, SkippedEvents.Reason.TOMBSTONE, "");
        skipped.flush();
    }

    @Test
    void eventsAreAppended() throws IOException {
        skipAnEvent();
        skipAnEvent();

        assertThat(Files.readAllLines(file)).hasSize(2).allMatch(line -> line.contains("TOMBSTONE"));
    }

    @Test
    void aLinkThatAppearsDuringTheImportIsNotFollowed() throws IOException {
        skipAnEvent();
        Files.delete(file);
        Files.createSymbolicLink(file, Files.writeString(victim, "private"));

        assertThatThrownBy(this::skipAnEvent).hasMessageContainingAll("it is a symbolic link", "--skipped-events");

        assertThat(victim).hasContent("private");
    }

    @Test
    void norDoesALinkCreateAFile() throws IOException {
        Files.createSymbolicLink(file, victim);

        assertThatThrownBy(this::skipAnEvent).hasMessageContaining("it is a symbolic link");

        assertThat(victim).doesNotExist();
    }
}
