package dev.shelfmark.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.check.TieredCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code restore cluster} refuses a catalogue that may be outdated, and the commands that it prints end that refusal. */
final class AdvisedRepairTest extends TieredCluster {
    private static final String NODE = """
            node.id=1
            process.roles=broker,controller
            controller.listener.names=CONTROLLER
            controller.quorum.voters=1@one:9093
            log.dirs=/var/lib/kafka
            remote.log.storage.system.enable=true
            remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager
            remote.log.metadata.manager.class.name=dev.shelfmark.CatalogueRemoteLogMetadataManager
            rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage
            rsm.config.key.prefix=prod/
            """;

    AdvisedRepairTest(@TempDir Path directory) throws IOException {
        super(directory);
    }

    @Test
    void theRestoreThenIncludesASegmentThatOnlyTheBucketHad() throws IOException {
        shell.registered();
        whole(segment(0, 99));
        upload(segment(100, 199));
        Files.createFile(Files.createDirectory(directory.resolve("libs")).resolve("kafka-metadata-4.4.0.jar"));
        Path node = Files.writeString(
                directory.resolve("node.properties"), NODE + "rsm.config.storage.root=" + bucket + "\n");
        String restore = "restore cluster --settings-backup=none --output json --cluster=" + Shell.CLUSTER
                + " --kafka-home=" + directory + " --nodes=" + node + " --to=" + directory.resolve("restored");

        List<String> advised = shell.runConfigured(restore)
                .exits(1)
                .err()
                .lines()
                .map(String::strip)
                .filter(line -> line.startsWith("shelfmark "))
                .map(line -> line.substring("shelfmark ".length()))
                .toList();

        assertThat(advised).hasSize(2);
        shell.environment.put("SHELFMARK_CONFIG", shell.config.toString());
        advised.forEach(command -> shell.run(command).exits(0));
        assertThat(shell.runConfigured(restore).exits(0).values("segments")).endsWith("2");
    }
}
