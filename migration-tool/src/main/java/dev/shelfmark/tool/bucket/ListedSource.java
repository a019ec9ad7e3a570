package dev.shelfmark.tool.bucket;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * A listing made earlier, with a directory that has copies of the objects to read. An object's key is the path of its
 * copy.
 */
public final class ListedSource implements ObjectSource {

    private final ObjectListing listing;
    private final Path copies;

    /** @param prefix lists only objects whose keys begin with it */
    public ListedSource(ObjectListing listing, Path copies, String prefix) {
        this.listing = listing.below(prefix);
        this.copies = copies.toAbsolutePath().normalize();
    }

    @Override
    public void forEach(Consumer<StoredObject> objects) {
        listing.forEach(objects);
    }

    @Override
    public InputStream open(String key) throws IOException {
        Path copy = copies.resolve(key).normalize();
        // Reject keys that lead out of the directory, because the listing may come from somebody else.
        if (!copy.startsWith(copies)) {
            throw new NoSuchFileException(key, null, "the key leads out of " + copies);
        }
        return Files.newInputStream(copy);
    }

    @Override
    public void close() {}
}
