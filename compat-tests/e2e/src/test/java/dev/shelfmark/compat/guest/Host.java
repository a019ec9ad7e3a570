package dev.shelfmark.compat.guest;

import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.ChildFirstClassLoader;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/** A process that loads two plugins as a broker does, with Kafka's class loader, and uses both. */
public final class Host {

    private static final TopicIdPartition PARTITION = new TopicIdPartition(new Uuid(1, 2), 0, "orders");
    private static final int READ_ATTEMPTS = 30;

    private Host() {}

    /** Takes the file with Shelfmark's settings, its class path setting, and the other plugin's. Both may be empty. */
    public static void main(String[] arguments) throws Exception {
        startNeighbour(loader(arguments[2]));
        ClassLoader loader = loader(arguments[1]);
        Object plugin = loader.loadClass("dev.shelfmark.CatalogueRemoteLogMetadataManager")
                .getConstructor()
                .newInstance();
        Thread.currentThread().setContextClassLoader(loader);
        try (RemoteLogMetadataManager manager = (RemoteLogMetadataManager) plugin) {
            manager.configure(Utils.propsToStringMap(Utils.loadProps(arguments[0])));
            for (int polls = 0; polls < 400 && !manager.isReady(PARTITION); polls++) {
                TimeUnit.MILLISECONDS.sleep(100);
            }
            RemoteLogSegmentId id = RemoteLogSegmentId.generateNew(PARTITION);
            manager.addRemoteLogSegmentMetadata(new RemoteLogSegmentMetadata(id, 0, 9, 1, 1, 1, 300, Map.of(0, 0L)))
                    .get(1, TimeUnit.MINUTES);
            System.out.println("listed the segment: " + firstSegment(manager).equals(id));
        }
    }

    /** A first read can take longer than the plugin lets this thread wait, and Kafka's clients then ask again. */
    private static RemoteLogSegmentId firstSegment(RemoteLogMetadataManager manager) throws Exception {
        for (int attempt = 1; ; attempt++) {
            try {
                return manager.listRemoteLogSegments(PARTITION).next().remoteLogSegmentId();
            } catch (ReplicaNotAvailableException e) {
                if (attempt == READ_ATTEMPTS) {
                    throw e;
                }
                TimeUnit.SECONDS.sleep(1);
            }
        }
    }

    private static ClassLoader loader(String classPath) {
        ClassLoader broker = Host.class.getClassLoader();
        return classPath.isEmpty() ? broker : new ChildFirstClassLoader(classPath, broker);
    }

    /** Leaves it to the other plugin's AWS SDK to find its HTTP client, as Aiven's plugin does for STS. */
    private static void startNeighbour(ClassLoader loader) throws Exception {
        Thread.currentThread().setContextClassLoader(loader);
        Object client = loader.loadClass("software.amazon.awssdk.services.s3.S3Client")
                .getMethod("create")
                .invoke(null);
        ((AutoCloseable) client).close();
        Thread.currentThread().setContextClassLoader(Host.class.getClassLoader());
    }
}
