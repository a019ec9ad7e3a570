package dev.shelfmark.compat.broker.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.audit.Catalogue;
import dev.shelfmark.audit.Change;
import dev.shelfmark.audit.Changes;
import dev.shelfmark.audit.Filter;
import dev.shelfmark.audit.Segment;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.ShelfmarkCommand.Result;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.Traffic;
import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaBrokers;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code check} beside real brokers. It reports nothing while they copy, delete, lose topics and change leaders.
 * Meanwhile the audit API lists every segment exactly once. Afterwards {@code check} finds each fault that is planted in the remote storage, and nothing else.
 */
abstract class AuditScenarios {

    private static final int CHECKS = 2;

    /** What a leader change leaves behind: an upload that its broker gave up. */
    private static final String ABANDONED_UPLOAD = "INCOMPLETE_ROW,.*unfinished upload.*";

    private final Supplier<CatalogueServer> store;

    @TempDir
    private Path directory;

    AuditScenarios(Supplier<CatalogueServer> store) {
        this.store = store;
    }

    @Test
    void findsOnlyThePlantedFaults() {
        try (CatalogueServer catalogue = store.get();
                TestCluster cluster = TestCluster.builder()
                        .brokers(2)
                        .catalogue(catalogue.brokerProperties())
                        .startAsNew(catalogue)) {
            try {
                new Audit(catalogue, cluster).run();
            } catch (RuntimeException | AssertionError e) {
                cluster.printLogs(System.err);
                throw e;
            }
        }
    }

    private final class Audit {

        private final CatalogueServer catalogue;
        private final TestCluster cluster;
        private final ShelfmarkCommand auditor;
        private final AtomicInteger checks = new AtomicInteger();
        private final AtomicInteger rounds = new AtomicInteger();
        private final AtomicBoolean over = new AtomicBoolean();

        Audit(CatalogueServer catalogue, TestCluster cluster) {
            this.catalogue = catalogue;
            this.cluster = cluster;
            this.auditor = ShelfmarkCommand.in(directory, catalogue.auditorSettings(), cluster.bootstrapServers());
        }

        void run() {
            TieredTopic kept = cluster.create(TopicSpec.named("kept", 1, 2));
            TieredTopic expiring =
                    cluster.create(TopicSpec.named("expiring", 2, 1).with("retention.bytes", "60000"));
            ExecutorService checking = Executors.newSingleThreadExecutor();
            Future<?> checker;
            try (Traffic first = new Traffic(kept, false);
                    Traffic second = new Traffic(expiring, false)) {
                // Until then there is no bucket to check.
                kept.await(0, "tiered", now -> now.latestTiered() >= 0);
                checker = checking.submit(this::checkRepeatedly);
                while (checks.get() < CHECKS && !checker.isDone()) {
                    work(kept, expiring);
                }
                // A new leader that has missed its predecessor's last expiry starts at deleted offsets until its own.
                awaitExpiry(expiring);
                first.stop();
                second.stop();
            } finally {
                over.set(true);
                checking.shutdown();
            }
            assertThat(found(checker)).as("checks while brokers worked").isGreaterThanOrEqualTo(CHECKS);

            // Nothing is in flight any more.
            kept.awaitTiered(0);
            expiring.awaitTiered(0);
            TwoBrokers.eventually(
                    "the end of retention", () -> assertThat(check("0s")).isEmpty());

            plantInTheStorage(kept, expiring);
        }

        private void work(TieredTopic kept, TieredTopic expiring) {
            TieredTopic gone = cluster.create(TopicSpec.named("gone-" + rounds.incrementAndGet(), 1, 2));
            try (Ledger lost = new Ledger(gone, 0)) {
                lost.write(300);
                gone.awaitTiered(0);
            }
            lead(kept, 2, expiring, 1);
            KafkaConnection connection = new KafkaConnection(cluster.bootstrapServers(), new Properties());
            try (Brokers brokers = new KafkaBrokers(connection, notice -> {})) {
                assertThat(brokers.logRanges(Set.of(gone.partition(0)))).hasSize(1);
                gone.delete();
                TwoBrokers.eventually(
                        "a client that knew the leader to miss the topic",
                        () -> assertThat(brokers.logRanges(Set.of(gone.partition(0))))
                                .isEmpty());
            }
            awaitExpiry(expiring);
            TwoBrokers.eventually(
                    "the deleted topic to leave the remote tier",
                    () -> assertThat(gone.remoteSegments(0)).isEmpty());
            lead(kept, 1, expiring, 2);
        }

        private static void awaitExpiry(TieredTopic topic) {
            long start = topic.offsets(0).start();
            topic.await(0, "deleted from", now -> now.start() > start + 100);
        }

        private static void lead(TieredTopic one, int leader, TieredTopic other, int otherLeader) {
            one.lead(0, leader, List.of(leader, otherLeader));
            other.lead(0, otherLeader, List.of(otherLeader, leader));
        }

        private void checkRepeatedly() {
            try (Catalogue api = Catalogue.open(catalogue.auditorSettings())) {
                Changes feed = api.changesAfter(api.oldestPosition(Filter.all()));
                List<Change> followed = new ArrayList<>(feed.changes());
                while (!over.get()) {
                    assertThat(check("6h")).isEmpty();
                    listWithTheApi(api);
                    List<String> recorded =
                            api.history(Filter.all()).map(Audit::identify).toList();
                    feed = api.changesAfter(feed.position());
                    followed.addAll(feed.changes());
                    assertThat(followed)
                            .map(Audit::identify)
                            .doesNotHaveDuplicates()
                            .containsAll(recorded);
                    checks.incrementAndGet();
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(500));
                }
            }
        }

        private static String identify(Change change) {
            return change.partition() + " at " + change.version();
        }

        /** A segment that is finished both before and after a call must be in its answer. */
        private void listWithTheApi(Catalogue api) {
            Filter finished = Filter.all().states(Segment.State.COPY_SEGMENT_FINISHED);
            Set<String> throughout =
                    api.segments(finished).map(Segment::id).collect(Collectors.toCollection(HashSet::new));
            List<String> listed = api.segments(finished.olderThan(Instant.now()))
                    .map(Segment::id)
                    .toList();
            long counted = api.topics(finished).stream()
                    .mapToLong(topic -> topic.totals().segments())
                    .sum();
            throughout.retainAll(api.segments(finished).map(Segment::id).toList());

            assertThat(throughout).isNotEmpty();
            assertThat(listed).doesNotHaveDuplicates().containsAll(throughout);
            assertThat(counted).isGreaterThanOrEqualTo(throughout.size());
            assertThat(api.warnings(finished)).isEmpty();
        }

        private int found(Future<?> checker) {
            try {
                checker.get(3, TimeUnit.MINUTES);
                return checks.get();
            } catch (ExecutionException e) {
                throw new AssertionError("a false alarm", e.getCause());
            } catch (InterruptedException | TimeoutException e) {
                throw new AssertionError("the audit did not end", e);
            }
        }

        private List<String> check(String age) {
            String command = "check --each --output csv --columns kind,topic,segmentId,detail"
                    + " --rows-per-second 1000000 --age " + age
                    + " --bucket " + cluster.remoteTier().toAbsolutePath()
                    + " --bootstrap-server " + auditor.bootstrapServers()
                    + " --config " + directory.resolve(ShelfmarkCommand.CONFIG);
            Result result = ShelfmarkCommand.inProcess(Clock.systemUTC(), command.split(" ", -1));
            assertThat(result.output())
                    .as("the check has run to its end")
                    .containsPattern("(?m)^(checked|no findings:) ");
            return result.output()
                    .lines()
                    .filter(line -> line.matches("[A-Z_]+,.*") && !line.matches(ABANDONED_UPLOAD))
                    .toList();
        }

        private Path object(TieredTopic topic, String segmentId, String suffix) {
            long start = catalogue.records(cluster.clusterId(), topic.id(), 0).stream()
                    .filter(record -> TextualId.of(record.segmentId()).equals(segmentId))
                    .findAny()
                    .orElseThrow()
                    .startOffset();
            String key = String.format(
                    Locale.ROOT, "%s-%s/0/%020d-%s.%s", topic.name(), topic.id(), start, segmentId, suffix);
            return cluster.remoteTier().resolve(key);
        }

        private void plantInTheStorage(TieredTopic kept, TieredTopic expiring) {
            List<String> live = catalogue.records(cluster.clusterId(), kept.id(), 0).stream()
                    .filter(record -> record.state() == SegmentState.COPY_SEGMENT_FINISHED)
                    .sorted(Comparator.comparingLong(SegmentRecord::startOffset))
                    .map(record -> TextualId.of(record.segmentId()))
                    .toList();
            String deleted = catalogue.records(cluster.clusterId(), expiring.id(), 0).stream()
                    .filter(record -> record.state() == SegmentState.DELETE_SEGMENT_FINISHED)
                    .map(record -> TextualId.of(record.segmentId()))
                    .findFirst()
                    .orElseThrow();
            try {
                for (String suffix : List.of("log", "indexes", "rsm-manifest")) {
                    Files.delete(object(kept, live.get(0), suffix));
                }
                Files.delete(object(kept, live.get(1), "indexes"));
                // An object that a deletion has missed is older than that deletion.
                Path missed = Files.writeString(object(expiring, deleted, "indexes"), "left");
                Files.setLastModifiedTime(missed, FileTime.from(Instant.now().minusSeconds(3_600)));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            assertThat(check("6h"))
                    .as("too young to judge")
                    .noneMatch(row -> row.startsWith(FindingType.ORPHAN.name()));
            assertThat(check("0s"))
                    // Whether records are lost depends on what both leaders have uploaded.
                    .filteredOn(row -> !row.matches("(GAP|UNREADABLE_TOPIC),kept,.*"))
                    .filteredOn(row -> !row.matches("OUTDATED_ROWS,kept,.*in the bucket, but .*"))
                    .hasSize(3)
                    .anyMatch(row -> row.startsWith("MISSING_OBJECT,kept," + live.get(0)))
                    .anyMatch(row -> row.matches("MISSING_OBJECT,kept," + live.get(1) + ",.*indexes.*"))
                    .anyMatch(row -> row.startsWith("ORPHAN,expiring," + deleted));
        }
    }
}
