package dev.shelfmark.compat.layout;

import dev.shelfmark.compat.remote.FileSystemRemoteStorageManager;
import dev.shelfmark.tool.storage.bucket.AivenCustomMetadata;
import dev.shelfmark.tool.storage.bucket.AivenLayout;
import dev.shelfmark.tool.storage.bucket.Bucket;
import dev.shelfmark.tool.storage.bucket.ObjectStorage;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;
import org.junit.jupiter.api.Nested;

/** The layouts that come with the command. */
final class SegmentLayoutsTest {

    private static RemoteStorageManager configured(RemoteStorageManager storage, Path root) {
        storage.configure(Map.of(
                FileSystemRemoteStorageManager.DIRECTORY,
                root.toString(),
                FileSystemRemoteStorageManager.CONTROL_DIRECTORY,
                root.resolveSibling("control").toString()));
        return storage;
    }

    @Nested
    final class Aiven extends SegmentLayoutContract {
        @Override
        protected Bucket bucket(ObjectStorage objects) {
            return new Bucket(
                    objects,
                    "",
                    new AivenLayout(),
                    Set.of(AivenCustomMetadata.REMOTE_SIZE, AivenCustomMetadata.OBJECT_KEY),
                    null,
                    Path.of(System.getProperty("java.io.tmpdir")));
        }

        @Override
        protected RemoteStorageManager storage(Path root) {
            return configured(new FileSystemRemoteStorageManager(), root);
        }
    }
}
