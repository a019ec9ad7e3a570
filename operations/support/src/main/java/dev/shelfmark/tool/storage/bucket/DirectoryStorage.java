package dev.shelfmark.tool.storage.bucket;

import com.google.common.collect.Streams;
import com.google.common.graph.Traverser;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.stream.Stream;

/** The files below a directory, such as a mounted share. A file's key is its relative path, with slashes. */
public final class DirectoryStorage implements ObjectStorage {

    /** A directory that belongs to the file system, and that only root may enter. No topic can have this name. */
    private static final String LOST_AND_FOUND = "lost+found";

    private final Path root;

    public DirectoryStorage(Path root) {
        this.root = root.toAbsolutePath().normalize();
        if (!Files.isDirectory(root)) {
            throw CommandException.usage("--bucket: there is no directory " + root);
        }
    }

    @Override
    public Stream<StoredObject> list(String prefix) {
        List<Path> first = entries(path(prefix.substring(0, prefix.lastIndexOf('/') + 1)), prefix);
        // Does not follow links to directories, which could form a loop.
        Traverser<Path> tree = Traverser.forTree(
                entry -> Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS) ? entries(entry, "") : List.of());
        return Streams.stream(tree.depthFirstPreOrder(first)).flatMap(this::object);
    }

    @Override
    public List<String> folders(String folder) {
        return entries(path(folder), "").stream()
                .filter(Files::isDirectory)
                .map(entry -> key(entry) + "/")
                .toList();
    }

    private List<Path> entries(Path directory, String prefix) {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.filter(entry -> key(entry).startsWith(prefix) && !entry.endsWith(LOST_AND_FOUND))
                    .sorted()
                    .toList();
        } catch (NoSuchFileException | NotDirectoryException e) {
            requireRoot(e);
            return List.of();
        } catch (IOException e) {
            throw failure("list", directory, e);
        }
    }

    @Override
    public InputStream open(String key) throws IOException {
        return Files.newInputStream(path(key));
    }

    private Stream<StoredObject> object(Path file) {
        try {
            BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
            return found.isRegularFile()
                    ? Stream.of(new StoredObject(
                            key(file), found.size(), found.lastModifiedTime().toInstant()))
                    : Stream.empty();
        } catch (NoSuchFileException e) {
            requireRoot(e);
            return Stream.empty();
        } catch (IOException e) {
            throw failure("look at", file, e);
        }
    }

    @Override
    public void delete(String key) {
        Path file = path(key);
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            throw failure("delete", file, e);
        }
    }

    /** Fails if the root has disappeared, so that an unmounted share is not mistaken for an empty one. */
    private void requireRoot(IOException cause) {
        if (!Files.isDirectory(root)) {
            throw CommandException.storage("the directory " + root + " is gone; check that it is mounted", cause);
        }
    }

    private static CommandException failure(String action, Path file, IOException e) {
        return CommandException.storage("cannot " + action + " " + file + ": " + FileErrors.reason(e), e);
    }

    private String key(Path file) {
        return root.relativize(file).toString().replace(root.getFileSystem().getSeparator(), "/");
    }

    /** Resolves a key to a path. Keys that lead outside the root are rejected, because keys may come from a file. */
    private Path path(String key) {
        Path file = root.resolve(key).normalize();
        if (!file.startsWith(root)) {
            throw CommandException.usage("the key " + key + " points outside " + root);
        }
        return file;
    }

    @Override
    public String toString() {
        return root.toString();
    }
}
