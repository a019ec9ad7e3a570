package dev.shelfmark.tool.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SpillFileTest {

    @Test
    void eachKeyHasItsRecordsInOrder(@TempDir Path directory) {
        Random random = new Random(7);
        ListMultimap<Integer, StoredObject> written = ArrayListMultimap.create();
        try (SpillFile<Integer, StoredObject> file = new SpillFile<>(directory, StoredObject.class)) {
            for (int i = 0; i < 2_000; i++) {
                // Any character, half a surrogate pair too, and any time.
                StoredObject object = new StoredObject(
                        "\"\n" + (char) random.nextInt() + i, i, Instant.ofEpochMilli(random.nextLong()));
                int key = random.nextInt(200);
                file.add(key, object);
                written.put(key, object);

                int other = random.nextInt(200);
                assertThat(file.get(other)).containsExactlyElementsOf(written.get(other));
            }
            assertThat(file.keys()).isEqualTo(written.keySet());
            assertThat(directory).as("what a killed command would leave").isEmptyDirectory();
        }
    }
}
