package dev.shelfmark.servers;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.tukaani.xz.XZInputStream;

/** Unpacks a trusted {@code .tar.xz} in Java, because minimal systems lack the program {@code xz}. */
final class XzArchive {

    private static final int OWNER_EXECUTE = 0100;

    private XzArchive() {}

    static void unpack(InputStream archive, Path directory) throws IOException {
        try (TarArchiveInputStream tar =
                new TarArchiveInputStream(new XZInputStream(new BufferedInputStream(archive)))) {
            for (TarArchiveEntry entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
                create(entry.resolveIn(directory.normalize()), entry, tar);
            }
        }
    }

    private static void create(Path path, TarArchiveEntry entry, InputStream content) throws IOException {
        Files.createDirectories(path.getParent());
        if (entry.isDirectory()) {
            Files.createDirectories(path);
        } else if (entry.isSymbolicLink()) {
            Files.createSymbolicLink(path, Path.of(entry.getLinkName()));
        } else if (entry.isLink()) {
            throw new IOException("cannot unpack the hard link " + entry.getName());
        } else {
            Files.copy(content, path);
            if ((entry.getMode() & OWNER_EXECUTE) != 0) {
                Files.setPosixFilePermissions(path, Machine.EXECUTABLE);
            }
        }
    }
}
