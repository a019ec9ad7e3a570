package dev.shelfmark.tool.bucket;

import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.cli.failure.FileErrors;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;
import java.util.function.Consumer;

/** The files below a directory, such as a mounted share. A file's key is its relative path, with slashes. */
public final class DirectorySource implements ObjectStorage {

    private final Path root;
    private final String prefix;

    /** @param prefix lists only objects whose keys begin with it */
    public DirectorySource(Path root, String prefix) {
        this.root = root.toAbsolutePath().normalize();
        this.prefix = prefix;
        if (!Files.isDirectory(root)) {
            throw ToolFailure.usage("--directory: there is no directory " + root);
        }
    }

    @Override
    public void forEach(Consumer<StoredObject> objects) {
        walk(root, prefix, objects);
    }

    @Override
    public void forEach(String below, Consumer<StoredObject> objects) {
        int slash = below.lastIndexOf('/');
        Path start = slash < 0 ? root : path(below.substring(0, slash));
        // If the root itself is missing, for example because it is no longer mounted, fail instead of listing nothing.
        requireRoot();
        if (Files.exists(start)) {
            walk(start, below, objects);
        }
    }

    private void walk(Path start, String below, Consumer<StoredObject> objects) {
        try {
            Files.walkFileTree(start, new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                    String key = root.relativize(file).toString().replace('\\', '/');
                    if (attributes.isRegularFile() && key.startsWith(below)) {
                        objects.accept(new StoredObject(
                                key,
                                attributes.size(),
                                attributes.lastModifiedTime().toInstant()));
                    }
                    return FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
                    // The file was deleted during the listing.
                    if (e instanceof NoSuchFileException && !file.equals(root)) {
                        return FileVisitResult.CONTINUE;
                    }
                    throw e;
                }
            });
        } catch (IOException e) {
            throw ToolFailure.storage("can't list the directory " + root + ": " + FileErrors.reason(e), e);
        }
    }

    private void requireRoot() {
        if (!Files.isDirectory(root)) {
            throw ToolFailure.storage(
                    "the directory " + root + " is gone; is it mounted?", new NoSuchFileException(root.toString()));
        }
    }

    @Override
    public InputStream open(String key) throws IOException {
        return Files.newInputStream(root.resolve(key));
    }

    @Override
    public Optional<StoredObject> find(String key) {
        Path file = path(key);
        try {
            BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
            return Optional.of(new StoredObject(
                    key, attributes.size(), attributes.lastModifiedTime().toInstant()));
        } catch (NoSuchFileException e) {
            requireRoot();
            return Optional.empty();
        } catch (IOException e) {
            throw ToolFailure.storage("can't look at " + file + ": " + FileErrors.reason(e), e);
        }
    }

    @Override
    public void delete(String key) {
        Path file = path(key);
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            throw ToolFailure.storage("can't delete " + file + ": " + FileErrors.reason(e), e);
        }
        Path directory = file.getParent();
        if (directory != null) {
            removeEmptySegmentDirectory(directory);
        }
    }

    /**
     * Deletes an empty directory if its name is a segment's id. Others are shared by segments, and a broker may be
     * about to write the first file of one.
     */
    private static void removeEmptySegmentDirectory(Path directory) {
        try {
            TextualId.parse(String.valueOf(directory.getFileName()));
            Files.deleteIfExists(directory);
        } catch (IllegalArgumentException | DirectoryNotEmptyException e) {
            // Not a segment's directory, or not empty.
            return;
        } catch (IOException e) {
            throw ToolFailure.storage("can't delete " + directory + ": " + FileErrors.reason(e), e);
        }
    }

    /** Rejects keys that lead out of the root, because keys may come from a file. */
    private Path path(String key) {
        Path file = root.resolve(key).normalize();
        if (!file.startsWith(root)) {
            throw ToolFailure.usage("the key " + key + " leads out of " + root);
        }
        return file;
    }

    @Override
    public void close() {}
}
