package dev.shelfmark.compat.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.shelfmark.compat.harness.FaultyStore;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.harness.StoreBackEnd;
import dev.shelfmark.compat.harness.StoreHarness;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Found;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.CatalogueListing.Page;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Function;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** The base of all contracts. Each contract has one database; whatever a test opens is closed after it. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(300)
public abstract class StoreContract {

    protected static final Retention LONG_RETENTION = StoreHarness.A_DAY;

    /** Added to time limits, for a busy machine. A call that hangs takes longer still. */
    protected static final Duration SLACK = Duration.ofSeconds(30);

    static final CommitResult COMMITTED = new CommitResult.Committed();
    static final CommitResult CONFLICT = new CommitResult.VersionConflict();

    /** The id of a cluster that is ready. Each test has its own. */
    protected String cluster;

    /** A new partition of {@link #cluster}. */
    TestPartition partition;

    private final Deque<AutoCloseable> opened = new ConcurrentLinkedDeque<>();
    private StoreBackEnd backEnd;
    private @Nullable StoreHarness harness;
    private @Nullable CatalogueStore shared;

    @BeforeAll
    final void startBackEnd(StoreBackEnd of) {
        backEnd = of;
        SkippedBackEnds.abortIfNamed(backEnd.name());
        harness = backEnd.start();
        shared = harness.open(LONG_RETENTION, StoreListener.NONE);
    }

    @BeforeEach
    final void createCluster() {
        partition = newPartition();
        cluster = partition.key().clusterId();
    }

    @AfterEach
    final void closeStores() throws Exception {
        while (!opened.isEmpty()) {
            opened.pop().close();
        }
    }

    @AfterAll
    final void stopBackEnd() {
        if (shared != null) {
            shared.close();
        }
        if (harness != null) {
            harness.close();
        }
    }

    /** The database that this contract's tests share. */
    protected final StoreHarness harness() {
        return Objects.requireNonNull(harness, "startBackEnd has not run");
    }

    /** Creates a second, empty database. The test closes it. */
    protected final StoreHarness another() {
        return backEnd.start();
    }

    /** A store that this contract's tests share. */
    protected final CatalogueStore store() {
        return Objects.requireNonNull(shared, "startBackEnd has not run");
    }

    protected final CatalogueStore open() {
        return open(LONG_RETENTION, StoreListener.NONE);
    }

    protected final CatalogueStore open(Retention retention, StoreListener listener) {
        return closeLater(harness().open(retention, listener));
    }

    protected final FaultyStore openFaulty() {
        return openFaulty(StoreListener.NONE);
    }

    protected final FaultyStore openFaulty(StoreListener listener) {
        return closeLater(harness().openFaulty(listener));
    }

    protected final StoreAdministration administration() {
        return closeLater(harness().administration());
    }

    final CatalogueListing listing() {
        return closeLater(harness().listing(StoreListener.NONE));
    }

    protected final <T extends AutoCloseable> T closeLater(T resource) {
        opened.push(resource);
        return resource;
    }

    /** Registers a new cluster as ready and returns its id. */
    protected final String newCluster() {
        String clusterId = newClusterId();
        setState(harness(), clusterId, ClusterState.READY, 1);
        return clusterId;
    }

    protected static void setState(StoreHarness database, String clusterId, ClusterState state, long revision) {
        try (StoreAdministration administration = database.administration()) {
            ClusterRecord next =
                    new ClusterRecord(clusterId, state, revision, Instant.EPOCH, "compatibility suite", "");
            assertThat(administration.putCluster(next)).isTrue();
        }
    }

    protected static String newClusterId() {
        return TextualId.of(UUID.randomUUID());
    }

    protected final TestPartition newPartition() {
        return TestPartition.of(store(), newCluster());
    }

    /** Asserts that every kind of call fails with this exception, and returns the failures. */
    final List<Throwable> assertEveryCallThrows(Class<? extends StoreException> expected, CatalogueStore store) {
        PartitionCommit commit = partition.next(Segments.finished(0, 9));
        List<Throwable> failures = new ArrayList<>();
        failures.add(assertThrows(expected, store::verify));
        failures.add(assertThrows(expected, () -> store.cluster(cluster)));
        failures.add(assertThrows(expected, partition.through(store)::all));
        failures.add(assertThrows(
                expected, () -> TestPartition.readSet(store, Map.of(partition.key(), new Selection.All()))));
        failures.add(assertThrows(expected, () -> store.commit(partition.key(), commit)));
        if (!harness().recordsExpireByThemselves()) {
            failures.add(assertThrows(expected, () -> store.purgeDeleted(cluster, 1)));
        }
        assertThat(partition.summary().version()).isEqualTo(commit.expectedVersion());
        return failures;
    }

    /** Makes each call and returns the answers by name. */
    protected static Map<String, Object> answers(Map<String, Callable<Object>> calls) throws Exception {
        Map<String, Object> answers = new LinkedHashMap<>();
        for (Map.Entry<String, Callable<Object>> call : calls.entrySet()) {
            answers.put(call.getKey(), call.getValue().call());
        }
        return answers;
    }

    /** Asserts that no more time has passed than this many calls of a faulty store may take. */
    protected final void assertWithinCallLimit(long startNanos, int calls, String what) {
        Duration limit = harness().callLimit().multipliedBy(calls).plus(SLACK);
        assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).as(what).isLessThan(limit);
    }

    static void assertUnavailable(ThrowingCallable call) {
        assertThatThrownBy(call).isInstanceOf(StoreException.Unavailable.class);
    }

    /** Repeats a check for long enough that a delayed request reaches the server. */
    static void assertStaysTrue(ThrowingRunnable check) {
        Awaitility.await().during(Duration.ofMillis(300)).atMost(SLACK).untilAsserted(check);
    }

    static List<SegmentRecord> segments(CatalogueListing listing, PartitionKey key, Kept kept, int limit) {
        return drain(limit, after -> listing.segments(key, kept, after, limit));
    }

    static List<StateChange> history(CatalogueListing listing, PartitionKey key, int limit) {
        return drain(limit, after -> listing.history(key, after, limit)).stream()
                .map(RecordedChange::change)
                .toList();
    }

    final List<StateChange> history(TestPartition of) {
        try (CatalogueListing listing = harness().listing(StoreListener.NONE)) {
            return history(listing, of.key(), Integer.MAX_VALUE);
        }
    }

    /** Reads all pages of a listing, and asserts that none exceeds the limit. */
    protected static <T> List<T> drain(int limit, Function<@Nullable String, Page<T>> pages) {
        List<T> all = new ArrayList<>();
        String after = null;
        do {
            Page<T> page = pages.apply(after);
            assertThat(page.items()).hasSizeLessThanOrEqualTo(Math.min(limit, CatalogueListing.MAX_PAGE));
            page.items().forEach(item -> all.add(((Found<T>) item).value()));
            after = page.next();
        } while (after != null);
        return all;
    }
}
