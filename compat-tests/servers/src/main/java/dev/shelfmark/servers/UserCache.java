package dev.shelfmark.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;

/** A per-user cache of installed programs. */
public final class UserCache {

    private static final FileAttribute<?> READABLE =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-xr-x"));

    private UserCache() {}

    /** Fills a new directory. */
    public interface Installer {
        void install(Path directory) throws IOException;
    }

    /**
     * Returns the named directory, and installs it first if it is missing.
     *
     * @throws RuntimeException if the installer fails; the next call tries again
     */
    public static Path directory(String name, Installer installer) {
        Path cache = cache();
        Path directory = cache.resolve(name);
        if (!Files.isDirectory(directory)) {
            try {
                Files.createDirectories(cache);
                Path fresh = Files.createTempDirectory(cache, "installing-", READABLE);
                installer.install(fresh);
                move(fresh, directory);
            } catch (IOException e) {
                throw new UncheckedIOException("cannot install " + directory, e);
            }
        }
        return directory;
    }

    /** Avoids root's home: root runs {@code initdb} as another user, who must be able to read the directory. */
    private static Path cache() {
        Path caches = "root".equals(System.getProperty("user.name"))
                ? Path.of("/var/cache")
                : Optional.ofNullable(System.getenv("XDG_CACHE_HOME"))
                        .filter(path -> !path.isBlank())
                        .map(Path::of)
                        .orElseGet(() -> Path.of(System.getProperty("user.home"), ".cache"));
        return caches.resolve("shelfmark");
    }

    /** Moves atomically, since another build may be installing the same program. */
    private static void move(Path fresh, Path directory) throws IOException {
        try {
            Files.move(fresh, directory, StandardCopyOption.ATOMIC_MOVE);
        } catch (FileSystemException e) {
            if (!Files.isDirectory(directory)) {
                throw e;
            }
        }
    }
}
