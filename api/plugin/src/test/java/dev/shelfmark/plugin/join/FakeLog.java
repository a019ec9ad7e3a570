package dev.shelfmark.plugin.join;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;

/** The files that Kafka keeps in a replica's folder. The log has one segment of one byte. */
record FakeLog(TopicIdPartition partition, Path folder) {

    static FakeLog create(TopicIdPartition partition, Path logDirectory, String suffix) throws IOException {
        Path folder = Files.createDirectory(logDirectory.resolve(partition.topicPartition() + suffix));
        Files.write(folder.resolve("partition.metadata"), List.of("version: 0", "topic_id: " + partition.topicId()));
        FakeLog log = new FakeLog(partition, folder);
        log.truncateTo(0);
        return log;
    }

    void truncateTo(long offset) throws IOException {
        startDiskAt(offset);
        setEpochs();
    }

    void startDiskAt(long offset) throws IOException {
        deleteFiles(".log");
        Files.write(folder.resolve(String.format(Locale.ROOT, "%020d.log", offset)), new byte[1]);
    }

    /** Each entry is an epoch and its start offset, such as {@code "2 500"}. */
    void setEpochs(String... entries) throws IOException {
        List<String> lines = new ArrayList<>(List.of("0", Integer.toString(entries.length)));
        lines.addAll(List.of(entries));
        Files.write(folder.resolve("leader-epoch-checkpoint"), lines);
    }

    Path checkpointLogStart(long offset) throws IOException {
        String entry = partition.topic() + " " + partition.partition();
        return Files.write(
                folder.resolveSibling("log-start-offset-checkpoint"),
                List.of("0", "2", entry + "0 9000", entry + " " + offset));
    }

    FakeLog rename(String suffix) throws IOException {
        return new FakeLog(partition, Files.move(folder, folder.resolveSibling(partition.topicPartition() + suffix)));
    }

    void wipe() throws IOException {
        deleteFiles("");
        Files.delete(folder);
    }

    private void deleteFiles(String ending) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file :
                    files.filter(path -> path.toString().endsWith(ending)).toList()) {
                Files.delete(file);
            }
        }
    }
}
