package dev.shelfmark.compat.broker;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A copy of Kafka's jars, which a test changes in order to play a future release. */
public final class ChangedKafka {
    private final KafkaDistribution copy;

    public ChangedKafka(Path directory) throws IOException {
        KafkaDistribution original = KafkaDistribution.locate();
        Path release = directory.resolve(original.directory().getFileName());
        Path libs = Files.createDirectories(release.resolve("libs"));
        for (Path jar : jarsOf(original)) {
            Files.copy(jar, libs.resolve(jar.getFileName()));
        }
        copy = new KafkaDistribution(release);
    }

    public KafkaDistribution distribution() {
        return copy;
    }

    /** Replaces a text in the class files whose names end as given. No broker may be running from this copy. */
    public KafkaDistribution replace(String oldText, String newText, String ending) throws IOException {
        for (Path jar : jarsOf(copy)) {
            if (jar.getFileName().toString().matches("kafka-(storage|metadata)-[0-9].*")) {
                replaceInClasses(jar, oldText, newText, ending);
            }
        }
        return copy;
    }

    private static List<Path> jarsOf(KafkaDistribution kafka) throws IOException {
        try (Stream<Path> jars = Files.list(kafka.libs())) {
            return jars.toList();
        }
    }

    private static void replaceInClasses(Path jar, String oldText, String newText, String ending) throws IOException {
        try (FileSystem archive = FileSystems.newFileSystem(jar, Map.of());
                Stream<Path> entries = Files.walk(archive.getPath("/"))) {
            for (Path entry :
                    entries.filter(path -> path.toString().endsWith(ending)).toList()) {
                String bytes = Files.readString(entry, ISO_8859_1);
                if (bytes.contains(oldText)) {
                    Files.writeString(entry, bytes.replace(oldText, newText), ISO_8859_1);
                }
            }
        }
    }
}
