package dev.shelfmark.bench;

import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.servers.S3Server;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;

/**
 * How fast {@code shelfmark check --read-data} is, compared with the bare read of its storage plugin. That fetches the
 * same records with as many threads, and drops them. It fetches no index and opens no catalogue.
 */
final class Verifying {

    /** How many segments both sides read at once: the command's default. */
    private static final int READERS = 4;

    /** Small enough for the processor's cache, which makes the bare read as fast as it can be. */
    private static final int BARE_BUFFER_BYTES = 128 << 10;

    private static final double MIB = 1 << 20;
    private static final long LIMIT_MINUTES = 5;

    /**
     * How much is read. Each side runs once and long, because an operator's check does, so that its start hardly counts.
     *
     * @param fromFiles how many segments are read from the page cache
     * @param fromS3 how many are read from the S3 server
     */
    record Size(int segmentBytes, int fromFiles, int fromS3) {
        static final Size FULL = new Size(1 << 30, 8, 20);
        static final Size QUICK = new Size(1 << 20, 2, 2);
    }

    /** A cluster in the catalogue, with one segment in each partition. */
    private record Cluster(String id, List<RemoteLogSegmentMetadata> segments) {
        long bytes() {
            return segments.stream()
                    .mapToLong(RemoteLogSegmentMetadata::segmentSizeInBytes)
                    .sum();
        }

        double rateSince(long beginNanos) {
            return bytes() / MIB / ((System.nanoTime() - beginNanos) / 1e9);
        }
    }

    private final JdbcCatalogue database;
    private final ShelfmarkCommand command;
    private final Path bucket;
    private final SampleSegment sample;

    /** Writes the objects of a segment below a directory. */
    Verifying(JdbcCatalogue database, Path directory, int segmentBytes) throws IOException {
        this.database = database;
        this.command = ShelfmarkCommand.in(directory, database.auditorSettings(), "");
        this.bucket = directory.resolve("bucket");
        this.sample = SampleSegment.write(bucket, segmentBytes);
    }

    /** Measures through S3's API, as an operator's plugin reads, and from files in memory, which no bucket can match. */
    static void measure(JdbcCatalogue database, Path directory, Size size, Results results) throws Exception {
        Bench.step("verify segments");
        Verifying verifying = new Verifying(database, directory.resolve("verified"), size.segmentBytes());
        verifying.compare(verifying.fromFiles(), size.fromFiles(), results.under("from the page cache"));
        try (S3Server s3 = new S3Server(verifying.bucket)) {
            verifying.compare(verifying.from(s3), size.fromS3(), results.under("from S3"));
        }
    }

    /** Runs the packaged command in a JVM with these options, and fails unless it finds so many segments intact. */
    void checkInOwnJvm(int segments, String javaOptions) throws IOException {
        Cluster cluster = register(segments);
        String[] arguments = arguments(cluster, fromFiles()).toArray(String[]::new);
        requireAllIntact(cluster, command.withJavaOptions(javaOptions).ask(arguments));
    }

    /** Registers a cluster with one segment, and returns the arguments with which {@code dump} prints its records. */
    String dumpArguments() throws IOException {
        return "dump --topic verified --encoding base64 --bootstrap-server none --cluster="
                + register(1).id() + " --broker-config="
                + brokerFile(fromFiles()).getFileName();
    }

    private Map<String, String> fromFiles() {
        return Map.of(BucketPlugin.DIRECTORY, bucket.toString());
    }

    private Map<String, String> from(S3Server s3) {
        return Map.of(
                BucketPlugin.DIRECTORY, bucket.toString(),
                BucketPlugin.ENDPOINT, s3.endpoint().toString());
    }

    private void compare(Map<String, String> plugin, int segments, Results results) throws Exception {
        Cluster warmUp = register(1);
        check(warmUp, plugin);
        readBare(warmUp, plugin);

        Cluster cluster = register(segments);
        double bare = readBare(cluster, plugin);
        double checked = check(cluster, plugin);
        results.shelfmark("bare read of a storage plugin, MiB per second", bare);
        results.shelfmark("check --read-data, MiB per second", checked);
        results.shelfmark("check --read-data, compared with the bare read", checked / bare);
    }

    private Cluster register(int partitions) {
        String clusterId = Uuid.randomUuid().toString();
        database.register(clusterId);
        Uuid topicId = Uuid.randomUuid();
        List<RemoteLogSegmentMetadata> segments = new ArrayList<>();
        for (int number = 0; number < partitions; number++) {
            TopicIdPartition partition = new TopicIdPartition(topicId, number, "verified");
            RemoteLogSegmentMetadata started = sample.startedIn(partition);
            RemoteLogSegmentMetadataUpdate finished = new RemoteLogSegmentMetadataUpdate(
                    started.remoteLogSegmentId(),
                    started.eventTimestampMs(),
                    Optional.empty(),
                    RemoteLogSegmentState.COPY_SEGMENT_FINISHED,
                    started.brokerId());
            database.write(clusterId, partition, List.of(KafkaMapping.event(started), KafkaMapping.event(finished)));
            segments.add(started.createWithUpdates(finished));
        }
        return new Cluster(clusterId, segments);
    }

    private static double readBare(Cluster cluster, Map<String, String> settings)
            throws InterruptedException, ExecutionException {
        long begin = System.nanoTime();
        ExecutorService threads = Executors.newFixedThreadPool(READERS);
        try (BucketPlugin plugin = new BucketPlugin()) {
            plugin.configure(settings);
            List<Callable<Long>> reads = new ArrayList<>();
            cluster.segments().forEach(segment -> reads.add(() -> countBytes(plugin, segment)));
            long bytes = 0;
            for (Future<Long> read : threads.invokeAll(reads, LIMIT_MINUTES, TimeUnit.MINUTES)) {
                bytes += read.get();
            }
            if (bytes != cluster.bytes()) {
                throw new AssertionError("the plugin returned " + bytes + " bytes, not " + cluster.bytes());
            }
            return cluster.rateSince(begin);
        } finally {
            threads.shutdownNow();
        }
    }

    private static long countBytes(BucketPlugin plugin, RemoteLogSegmentMetadata segment)
            throws IOException, RemoteStorageException {
        byte[] buffer = new byte[BARE_BUFFER_BYTES];
        long bytes = 0;
        try (InputStream records = plugin.fetchLogSegment(segment, 0)) {
            for (int read = records.read(buffer); read >= 0; read = records.read(buffer)) {
                bytes += read;
            }
        }
        return bytes;
    }

    /** Runs the whole command in this JVM, so that it is as warm as what it is compared with. */
    private double check(Cluster cluster, Map<String, String> plugin) throws IOException {
        List<String> arguments = new ArrayList<>(arguments(cluster, plugin));
        arguments.add("--config=" + command.directory().resolve(ShelfmarkCommand.CONFIG));
        long begin = System.nanoTime();
        requireAllIntact(cluster, ShelfmarkCommand.inProcess(Clock.systemUTC(), arguments.toArray(String[]::new)));
        return cluster.rateSince(begin);
    }

    private List<String> arguments(Cluster cluster, Map<String, String> plugin) throws IOException {
        Path file = brokerFile(plugin);
        return List.of(
                "check", "--read-data", "--readers=" + READERS, "--cluster=" + cluster.id(), "--broker-config=" + file);
    }

    private Path brokerFile(Map<String, String> plugin) throws IOException {
        List<String> broker = new ArrayList<>();
        broker.add("remote.log.storage.manager.class.name=" + BucketPlugin.class.getName());
        broker.add("remote.log.storage.manager.class.path=" + Checkout.classPathOf(BucketPlugin.class));
        plugin.forEach((key, value) -> broker.add("rsm.config." + key + "=" + value));
        return Files.write(command.directory().resolve("server.properties"), broker);
    }

    private static void requireAllIntact(Cluster cluster, ShelfmarkCommand.Result result) {
        String expected = "read in full and intact: " + cluster.segments().size() + " segment";
        if (!result.exits(0).output().contains(expected)) {
            throw new AssertionError("the command did not say '" + expected + "':\n" + result.output());
        }
    }
}
