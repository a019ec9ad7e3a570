package dev.shelfmark.compat;

import dev.shelfmark.tool.bucket.ObjectStorage;
import dev.shelfmark.tool.bucket.StoredObject;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;

/** Objects in memory, and what happens around each deletion. */
final class RepairStorage implements ObjectStorage {

    private record Content(String text, Instant modified) {}

    private final ConcurrentSkipListMap<String, Content> objects = new ConcurrentSkipListMap<>();
    Consumer<String> beforeDelete = key -> {};
    Runnable beforeStep = () -> {};
    Runnable afterStep = () -> {};

    void put(String key, String text, Instant modified) {
        objects.put(key, new Content(text, modified));
    }

    List<StoredObject> all() {
        return objects.entrySet().stream()
                .map(entry -> stored(entry.getKey(), entry.getValue()))
                .toList();
    }

    private static StoredObject stored(String key, Content content) {
        return new StoredObject(key, content.text().length(), content.modified());
    }

    @Override
    public void forEach(Consumer<StoredObject> each) {
        all().forEach(each);
    }

    @Override
    public void forEach(String prefix, Consumer<StoredObject> each) {
        all().stream().filter(object -> object.key().startsWith(prefix)).forEach(each);
    }

    @Override
    public Optional<StoredObject> find(String key) {
        return Optional.ofNullable(objects.get(key)).map(content -> stored(key, content));
    }

    @Override
    public void delete(String key) {
        beforeDelete.accept(key);
        beforeStep.run();
        objects.remove(key);
        afterStep.run();
    }

    @Override
    public InputStream open(String key) throws IOException {
        Content content = objects.get(key);
        if (content == null) {
            throw new NoSuchFileException(key);
        }
        return new ByteArrayInputStream(RepairWorld.bytes(content.text()));
    }

    @Override
    public void close() {}
}
