package dev.shelfmark.bench;

import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.remote.FileSystemRemoteStorageManager;
import dev.shelfmark.servers.S3Server;
import dev.shelfmark.tool.storage.bucket.S3Bucket;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;

/** How fast {@code shelfmark repair --bucket} brings the segments of a bucket into the catalogue, compared with a bare list and get of the same objects. */
final class Rebuilding {

    /** How many requests are in flight on both sides: the command's default. */
    private static final int REQUESTS = 32;

    private static final int WARM_ROUNDS = 1;
    private static final int ROUNDS = 3;
    private static final int PARTITIONS = 50;
    private static final String BUCKET = "tier";

    private final JdbcCatalogue database;
    private final Path directory;
    private final Layout layout;
    private final S3Server s3;

    private Rebuilding(JdbcCatalogue database, Path directory, Layout layout, S3Server s3) {
        this.database = database;
        this.directory = directory;
        this.layout = layout;
        this.s3 = s3;
    }

    /** Measures both in turn; each rebuild has an empty catalogue of its own. */
    static void measure(JdbcCatalogue database, Path directory, int segments, Results results) throws Exception {
        Layout layout = new Layout("rebuilt", PARTITIONS, 0, segments / PARTITIONS);
        upload(layout, directory);
        try (S3Server s3 = new S3Server(directory.resolve(BUCKET))) {
            Rebuilding rebuilding = new Rebuilding(database, directory, layout, s3);
            for (int round = 0; round < WARM_ROUNDS + ROUNDS; round++) {
                double bare = rebuilding.fetch();
                double rebuilt = rebuilding.rebuild("rebuilt_" + round);
                if (round >= WARM_ROUNDS) {
                    results.shelfmark("bare list and get from a bucket, segments per second", bare);
                    results.shelfmark("repair from this bucket, segments per second", rebuilt);
                    results.shelfmark("repair, compared with the bare list and get", rebuilt / bare);
                }
            }
        }
    }

    /** Puts what Aiven's RemoteStorageManager would have uploaded into the bucket. */
    private static void upload(Layout layout, Path directory) throws IOException, RemoteStorageException {
        Path tier = directory.resolve(BUCKET);
        Path file = Files.writeString(directory.resolve("content"), "only the manifest is read");
        LogSegmentData data = new LogSegmentData(file, file, file, Optional.empty(), file, ByteBuffer.allocate(1));
        try (FileSystemRemoteStorageManager storage = new FileSystemRemoteStorageManager()) {
            storage.configure(Map.of(FileSystemRemoteStorageManager.DIRECTORY, tier));
            for (TopicIdPartition partition : layout.all()) {
                for (long segment = 0; segment < layout.live(); segment++) {
                    storage.copyLogSegmentData(
                            layout.segment(partition, segment, RemoteLogSegmentState.COPY_SEGMENT_STARTED), data);
                }
            }
        }
    }

    private double rate(long begin) {
        return layout.liveSegments() / ((System.nanoTime() - begin) / 1e9);
    }

    private double fetch() throws InterruptedException, ExecutionException {
        long begin = System.nanoTime();
        ExecutorService threads = Executors.newFixedThreadPool(REQUESTS);
        try (S3Bucket bucket = new S3Bucket(BUCKET, null, s3.endpoint(), S3Bucket.Addressing.PATH)) {
            List<Future<Integer>> manifests = new ArrayList<>();
            bucket.list("").forEach(object -> {
                if (object.key().endsWith("manifest")) {
                    manifests.add(threads.submit(() -> {
                        try (InputStream content = bucket.open(object.key())) {
                            return content.readAllBytes().length;
                        }
                    }));
                }
            });
            for (Future<Integer> manifest : manifests) {
                manifest.get();
            }
            if (manifests.size() != layout.liveSegments()) {
                throw new AssertionError("there are " + manifests.size() + " manifests, not " + layout.liveSegments());
            }
            return rate(begin);
        } finally {
            threads.shutdownNow();
        }
    }

    /** Runs the command in this JVM, so that it is as warm as what it is compared with. */
    private double rebuild(String catalogue) {
        database.addEmpty(catalogue);
        Path configuration = ShelfmarkCommand.in(directory.resolve(catalogue), database.ownerSettings(catalogue), "")
                .directory()
                .resolve(ShelfmarkCommand.CONFIG);
        String arguments = "repair --yes --unknown-topics --bucket s3://" + BUCKET
                + " --config " + configuration
                + " --cluster " + Uuid.randomUuid()
                + " --bucket-endpoint " + s3.endpoint()
                + " --requests " + REQUESTS;
        long begin = System.nanoTime();
        String output = ShelfmarkCommand.inProcess(Clock.systemUTC(), arguments.split(" ", -1))
                .exits(0)
                .output();
        String expected = String.format(Locale.ROOT, "repaired %,d%n", layout.liveSegments());
        if (!output.contains(expected)) {
            throw new AssertionError("the command did not say '" + expected + "':\n" + output);
        }
        return rate(begin);
    }
}
