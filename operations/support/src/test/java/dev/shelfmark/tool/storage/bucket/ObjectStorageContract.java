package dev.shelfmark.tool.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.tool.support.failure.CommandException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** What every {@link ObjectStorage} does. The tests share one storage, each below a prefix of its own. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ObjectStorageContract {

    /** Opens the storage. */
    abstract ObjectStorage open();

    /** Opens a bucket of the same server that does not exist. */
    abstract ObjectStorage openMissing();

    /** Writes an object by other means than the storage under test. */
    abstract void put(String key, String content) throws IOException;

    /** Returns how many objects a listing needs several pages for. */
    int severalPages() {
        return 7;
    }

    @Test
    void listsByAnyPrefixWithSizeAndTime() throws IOException {
        Instant before = Instant.now();
        put("list/a/0001.log", "four");
        put("list/a/0002.log", "");
        put("list/ab/c/d", "x");
        try (ObjectStorage storage = open()) {
            assertThat(storage.list("list/a")).hasSize(3);
            assertThat(storage.list("list/a/")).hasSize(2);
            assertThat(storage.list("list/b")).isEmpty();
            assertThat(storage.list("").map(StoredObject::key)).contains("list/ab/c/d");
            assertThat(storage.list("list/a/0001.")).singleElement().satisfies(object -> {
                assertThat(object.key()).isEqualTo("list/a/0001.log");
                assertThat(object.size()).isEqualTo(4);
                // The storage has a clock of its own. This margin still catches a wrong unit or time zone.
                assertThat(object.lastModified())
                        .isBetween(before.minusSeconds(300), Instant.now().plusSeconds(300));
            });
            assertThat(storage.folders("list/")).containsExactlyInAnyOrder("list/a/", "list/ab/");
        }
    }

    @Test
    void listsEveryPage() throws IOException {
        for (int i = 0; i < severalPages(); i++) {
            put("pages/" + i, "");
        }
        try (ObjectStorage storage = open()) {
            assertThat(storage.list("pages/").map(StoredObject::key))
                    .doesNotHaveDuplicates()
                    .hasSize(severalPages());
        }
    }

    @Test
    void readsAndDeletesExactlyOneObjectWhateverItsKey() throws Exception {
        String key = "keys/a b+c%2F&d=-_.log";
        put(key, "content");
        put(key + ".other", "stays");
        try (ObjectStorage storage = open()) {
            assertThat(storage.list(key).map(StoredObject::key)).containsExactlyInAnyOrder(key, key + ".other");
            try (InputStream content = storage.open(key)) {
                assertThat(content).hasContent("content");
            }

            storage.delete(key);
            storage.delete(key);

            assertThat(storage.list("keys/").map(StoredObject::key)).containsExactly(key + ".other");
            assertThatThrownBy(() -> storage.open(key)).isInstanceOf(NoSuchFileException.class);
        }
    }

    @Test
    void aMissingBucketIsNotAnEmptyOne() {
        assertThatThrownBy(() -> {
                    try (ObjectStorage storage = openMissing()) {
                        assertThat(storage.list("")).isEmpty();
                    }
                })
                .isInstanceOf(CommandException.class);
    }
}
