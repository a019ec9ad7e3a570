package dev.shelfmark.compat.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.compat.store.TestPartition.Snapshot;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.ChangeSearch;
import dev.shelfmark.store.admin.Excerpt;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.PacedListing;
import dev.shelfmark.store.admin.Pages;
import dev.shelfmark.store.admin.PartitionScan;
import dev.shelfmark.store.admin.Prefetched;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.store.admin.SegmentCriteria;
import dev.shelfmark.store.admin.SegmentSearch;
import dev.shelfmark.store.admin.SegmentSum;
import dev.shelfmark.store.admin.TopicPattern;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** {@link CatalogueListing}, with an auditor's privileges. */
@DisplayName("Listing: everything in the store, page by page, with an auditor's privileges")
public abstract class ListingContract extends StoreContract {

    private final CountingListener counted = new CountingListener();
    private CatalogueListing listing;

    @BeforeEach
    final void openListing() {
        listing = closeLater(harness().listing(counted));
    }

    private List<ListedPartition> partitions(int limit) {
        return drain(limit, after -> listing.partitions(cluster, after, limit));
    }

    @Test
    @DisplayName("verify needs no write access, and clusters lists the records in order")
    void clusters() {
        String second = newCluster();
        listing.verify();
        assertThat(listing.clusters().stream().map(ClusterRecord::clusterId))
                .contains(cluster, second)
                .isSorted();
        assertThat(listing.clusters()).contains(store().cluster(cluster).orElseThrow());
    }

    @Test
    @DisplayName("Each partition is listed once, in a stable order, at any page size")
    void partitionsInPages() {
        Map<PartitionKey, ListedPartition> written = new HashMap<>();
        for (UUID topic : List.of(new UUID(-1, 5), new UUID(0, 1), UUID.randomUUID())) {
            for (int number : new int[] {0, 2, 10}) {
                TestPartition partition = new TestPartition(store(), new PartitionKey(cluster, topic, number));
                partition.put(Segments.finished(0, 9 + number), Segments.started(20, 29), Segments.deleted(40, 49));
                written.put(partition.key(), ListedPartition.of(partition.key(), partition.summary()));
            }
        }
        List<ListedPartition> all = partitions(1000);
        assertThat(all).containsExactlyInAnyOrderElementsOf(written.values());
        for (int limit : new int[] {1, 2, 3, 8, 9, 10}) {
            assertThat(partitions(limit)).as("pages of %s", limit).isEqualTo(all);
        }
    }

    @Test
    @DisplayName("The partitions of topics are found by name, by wildcards and by id, at any page size")
    void partitionsOfTopics() {
        Map<String, UUID> ids = new HashMap<>();
        for (String name : List.of("a_b", "a.b", "axb", "a_bc", "A_B", "a%b")) {
            ids.put(name, UUID.randomUUID());
            for (int number = 0; number < 2; number++) {
                putUnderName(new PartitionKey(cluster, ids.get(name), number), name);
            }
        }
        Map<String, List<String>> namesByPattern = Map.of(
                "a_b",
                List.of("a_b"),
                "a.b",
                List.of("a.b"),
                "a%b",
                List.of("a%b"),
                "a?b",
                List.of("a_b", "a.b", "axb", "a%b"),
                "a_b*",
                List.of("a_b", "a_bc"),
                "a\\",
                List.of(),
                TextualId.of(Objects.requireNonNull(ids.get("axb"))),
                List.of("axb"));
        List<ListedPartition> all = partitions(1000);
        namesByPattern.forEach((pattern, names) -> {
            for (int limit : new int[] {1, 3, 1000}) {
                assertThat(drain(limit, after -> listing.partitions(cluster, new TopicPattern(pattern), after, limit)))
                        .as("%s in pages of %s", pattern, limit)
                        .hasSize(2 * names.size())
                        .isEqualTo(all.stream()
                                .filter(each -> names.contains(each.topicName()))
                                .toList());
            }
        });
    }

    @Test
    @DisplayName("A partition that was first written without its topic's name is found by the name that it has now")
    void partitionThatWasNamedLater() {
        putUnderName(partition.key(), "");
        partition.put(Segments.finished(0, 9));

        assertThat(listing.partitions(cluster, new TopicPattern(TestPartition.TOPIC)))
                .hasSize(1);
        assertThat(listing.partitions(cluster, new TopicPattern("other"))).isEmpty();
    }

    private void putUnderName(PartitionKey key, String name) {
        PartitionSummary summary = new PartitionSummary(1, name, 0, 0, PartitionDeletion.NONE, new TreeMap<>());
        new TestPartition(store(), key).apply(new PartitionCommit(0, summary, List.of(), List.of()));
    }

    @Test
    @DisplayName("Totals count the live segments that meet the criteria, for each partition by itself")
    void totalsOfSelectedSegments() {
        partition.put(
                dated(Segments.finished(10, 19), 1, 500, 1000),
                dated(Segments.finished(20, 29), 2, -1, 2000),
                dated(Segments.finished(30, 39), Integer.MAX_VALUE, Long.MAX_VALUE, 3000),
                dated(Segments.started(40, 49), 8, 700, 4000),
                dated(Segments.deleted(0, 9), 16, 100, 5000));
        TestPartition other = newPartition();
        other.put(dated(Segments.finished(0, 4), 32, 600, 1500));
        ListedPartition neverWritten = ListedPartition.of(newPartition().key(), PartitionSummary.NEW);
        List<ListedPartition> partitions = List.of(listed(partition), neverWritten, listed(other));
        Set<SegmentState> finished = Set.of(SegmentState.COPY_SEGMENT_FINISHED);
        Set<SegmentState> any = EnumSet.allOf(SegmentState.class);
        long max = Long.MAX_VALUE;

        assertThat(totals(partitions, SegmentCriteria.inStates(finished), 2000))
                .containsExactly(
                        new SegmentSum(3, Integer.MAX_VALUE + 3L, 10, 39, 500, max, Integer.MAX_VALUE + 2L),
                        SegmentSum.ZERO,
                        new SegmentSum(1, 32, 0, 4, 600, 600, 0));
        assertThat(totals(partitions, new SegmentCriteria(any, 2000, 4000, 700, 0), 0))
                .containsExactly(new SegmentSum(2, 10, 20, 49, 700, 700, 2), SegmentSum.ZERO, SegmentSum.ZERO);
        assertThat(totals(partitions, new SegmentCriteria(any, 0, 2999, max, 29), max))
                .containsExactly(new SegmentSum(1, 2, 20, 29, -1, -1, 0), SegmentSum.ZERO, SegmentSum.ZERO);
    }

    @Test
    @DisplayName("Totals count each segment once, also beyond a page and if the number of segments was out of date")
    void totalsOfALargePartition() {
        int count = CatalogueListing.MAX_PAGE + 1;
        partition.put(Segments.finished(count));
        SegmentCriteria all = SegmentCriteria.inStates(EnumSet.allOf(SegmentState.class));
        for (long assumed : new long[] {0, count, Long.MAX_VALUE}) {
            ListedPartition listed = new ListedPartition(partition.key(), "", 1, assumed, PartitionDeletion.NONE);
            assertThat(totals(List.of(listed), all, 0).get(0))
                    .extracting(SegmentSum::segments, SegmentSum::startOffset, SegmentSum::endOffset)
                    .containsExactly((long) count, 0L, count * 10L - 1);
        }
    }

    private static SegmentRecord dated(SegmentRecord segment, int bytes, long newestMs, long changedMs) {
        return segment.toBuilder()
                .sizeInBytes(bytes)
                .maxTimestampMs(newestMs)
                .eventTimestampMs(changedMs)
                .build();
    }

    private static ListedPartition listed(TestPartition partition) {
        return ListedPartition.of(partition.key(), partition.summary());
    }

    private List<SegmentSum> totals(List<ListedPartition> partitions, SegmentCriteria criteria, long newSinceMs) {
        Map<ListedPartition, SegmentSum> sums = new LinkedHashMap<>();
        new PartitionScan(listing, () -> {}).addUp(partitions, criteria, newSinceMs, (partition, part) -> {
            assertThat(part.unreadable()).isEmpty();
            sums.merge(partition, part.sum(), SegmentSum::plus);
        });
        assertThat(sums.keySet()).containsExactlyElementsOf(partitions);
        return List.copyOf(sums.values());
    }

    @Test
    @DisplayName("Live segments are ordered by start offset and id, and deleted ones are listed separately")
    void segmentsInPages() {
        List<SegmentRecord> records = new ArrayList<>();
        for (UUID id : List.of(new UUID(-1, 1), new UUID(1, -1), new UUID(1, 1), new UUID(0, 7))) {
            records.add(Segments.started(id, 100, 199, LeaderEpochs.of(3, 100)));
        }
        LongStream.range(0, 9).forEach(i -> records.add(Segments.finished(i * 50, i * 50 + 60)));
        LongStream.range(0, 5).forEach(i -> records.add(Segments.deleted(i * 70, i * 70 + 9)));
        records.add(Segments.in(SegmentState.DELETE_SEGMENT_STARTED, Segments.started(75, 80)));
        records.add(Segments.finished(Long.MAX_VALUE - 9, Long.MAX_VALUE - 1));
        List<SegmentRecord> written = partition.put(records.toArray(new SegmentRecord[0]));
        List<SegmentRecord> live = written.stream()
                .filter(segment -> segment.state().live())
                .sorted(ReadingContract.BY_POSITION)
                .toList();
        List<SegmentRecord> deleted =
                written.stream().filter(segment -> !segment.state().live()).toList();
        for (int limit : new int[] {1, 2, 3, live.size() - 1, live.size(), live.size() + 1, 1000}) {
            assertThat(segments(listing, partition.key(), Kept.LIVE, limit))
                    .as("pages of %s", limit)
                    .isEqualTo(live);
            assertThat(segments(listing, partition.key(), Kept.DELETED, limit))
                    .as("pages of %s", limit)
                    .containsExactlyInAnyOrderElementsOf(deleted);
        }
    }

    @Test
    @DisplayName(
            "In untidy partitions, the pages, scans, totals, searches and excerpts agree with a plain list of the rows")
    void untidyListings() {
        List<UntidyPartition> partitions = new ArrayList<>(UntidyPartition.write(store(), cluster, 4));
        for (UntidyPartition each : partitions) {
            each.assertListings(listing);
            each.assertExcerpts(listing);
        }
        Random random = new Random(1);
        for (int limit = 1; limit <= partitions.size() + 1; limit++) {
            Collections.shuffle(partitions, random);
            assertThat(partitions(limit)).containsExactlyInAnyOrderElementsOf(listed(partitions));
            assertScan(partitions, List.of(Prefetched.Scope.values()).get(limit % 3));
            partitions.forEach(each -> assertTotals(partitions, each, random));
        }
    }

    private static List<ListedPartition> listed(List<UntidyPartition> partitions) {
        return partitions.stream()
                .map(each -> ListedPartition.of(each.key(), each.summary()))
                .toList();
    }

    private void assertScan(List<UntidyPartition> partitions, Prefetched.Scope scope) {
        Iterator<PartitionScan.Partition> scan = new PartitionScan(listing, () -> {})
                .iterate(partitions.stream().map(UntidyPartition::key).toList(), scope);
        for (UntidyPartition each : partitions) {
            PartitionScan.Partition scanned = scan.next();
            assertThat(scanned.segments(Kept.LIVE)).containsExactlyElementsOf(each.rows(Kept.LIVE));
            assertThat(allOf(scanned)).containsExactlyInAnyOrderElementsOf(each.rows(row -> true));
            assertThat(scanned.summary()).isEqualTo(each.summary());
        }
    }

    /** Each bound is either absent or the value of a row, so that some row lies exactly on it. */
    private void assertTotals(List<UntidyPartition> partitions, UntidyPartition source, Random random) {
        Set<SegmentState> states = EnumSet.allOf(SegmentState.class);
        states.removeIf(state -> random.nextInt(4) == 0);
        long since = random.nextInt(3) == 0 ? source.anyRow().eventTimestampMs() : Long.MIN_VALUE;
        long until = random.nextInt(3) == 0 ? source.anyRow().eventTimestampMs() : Long.MAX_VALUE;
        long newest = random.nextInt(3) == 0 ? source.anyRow().maxTimestampMs() : Long.MAX_VALUE;
        long logStart = random.nextInt(3) == 0 ? source.anyRow().endOffset() : Long.MIN_VALUE;
        long newSinceMs = source.anyRow().eventTimestampMs();
        SegmentCriteria criteria = new SegmentCriteria(states, since, until, newest, logStart);

        assertThat(totals(listed(partitions), criteria, newSinceMs))
                .as("%s", criteria)
                .isEqualTo(partitions.stream()
                        .map(each -> each.rows(Kept.LIVE).stream()
                                .filter(row -> states.contains(row.state()))
                                .filter(row -> since <= row.eventTimestampMs() && row.eventTimestampMs() <= until)
                                .filter(row -> row.maxTimestampMs() <= newest && row.endOffset() >= logStart)
                                .toList())
                        .map(rows -> sum(rows, newSinceMs))
                        .toList());

        long oldest = random.nextInt(3) == 0 ? source.anyRow().maxTimestampMs() : Long.MIN_VALUE;
        UUID id = random.nextInt(4) == 0 ? source.anyRow().segmentId() : null;
        assertSearch(partitions, new SegmentSearch(criteria, oldest, id));
    }

    private void assertSearch(List<UntidyPartition> partitions, SegmentSearch search) {
        List<PartitionKey> keys = partitions.stream().map(UntidyPartition::key).toList();
        Iterator<Pages<SegmentRecord>> live = new PartitionScan(listing, () -> {}).search(keys, Kept.LIVE, search);
        Iterator<Pages<SegmentRecord>> deleted =
                new PartitionScan(listing, () -> {}).search(keys, Kept.DELETED, search);
        for (UntidyPartition each : partitions) {
            assertThat(live.next())
                    .as("%s", search)
                    .containsExactlyElementsOf(each.rows(Kept.LIVE).stream()
                            .filter(search::selects)
                            .toList());
            assertThat(deleted.next())
                    .as("%s", search)
                    .containsExactlyInAnyOrderElementsOf(each.rows(Kept.DELETED).stream()
                            .filter(search::selects)
                            .toList());
        }
    }

    @Test
    @DisplayName("A search finds each segment once and in order, beyond a page and across partitions")
    void searchInPages() {
        List<SegmentRecord> many = partition.put(Segments.finished(CatalogueListing.MAX_PAGE + 1));
        TestPartition other = newPartition();
        List<SegmentRecord> few =
                other.put(Segments.finished(0, 9), Segments.started(10, 19), Segments.deleted(20, 29));
        List<PartitionKey> keys = List.of(other.key(), newPartition().key(), partition.key());
        SegmentCriteria any = SegmentCriteria.inStates(EnumSet.allOf(SegmentState.class));
        SegmentCriteria started = SegmentCriteria.inStates(Set.of(SegmentState.COPY_SEGMENT_STARTED));
        SegmentSearch ofDeleted =
                new SegmentSearch(any, Long.MIN_VALUE, few.get(2).segmentId());

        assertThat(search(keys, Kept.LIVE, new SegmentSearch(any, Long.MIN_VALUE, null)))
                .containsExactly(few.subList(0, 2), List.of(), many);
        assertThat(search(keys, Kept.LIVE, new SegmentSearch(started, Long.MIN_VALUE, null)))
                .containsExactly(few.subList(1, 2), List.of(), List.of());
        assertThat(search(keys, Kept.DELETED, ofDeleted)).containsExactly(few.subList(2, 3), List.of(), List.of());
        assertThat(search(keys, Kept.LIVE, ofDeleted)).containsExactly(List.of(), List.of(), List.of());
    }

    private List<List<SegmentRecord>> search(List<PartitionKey> keys, Kept kept, SegmentSearch search) {
        List<List<SegmentRecord>> found = new ArrayList<>();
        new PartitionScan(listing, () -> {})
                .search(keys, kept, search)
                .forEachRemaining(pages -> found.add(
                        StreamSupport.stream(pages.spliterator(), false).toList()));
        return found;
    }

    @Test
    @DisplayName("A search of the history has every change that it selects, at any page size")
    void searchOfTheHistory() {
        SegmentRecord wanted = partition.putOne(Segments.started(0, 9));
        partition.put(Segments.started(10, 19), Segments.finished(20, 29));
        partition.put(Segments.started(30, 39), Segments.in(SegmentState.COPY_SEGMENT_FINISHED, wanted));
        List<RecordedChange> all = drain(10, after -> listing.history(partition.key(), after, 10));

        for (ChangeSearch search : List.of(
                new ChangeSearch(Long.MIN_VALUE, Set.of(), wanted.segmentId()),
                new ChangeSearch(Long.MIN_VALUE, Set.of(SegmentState.COPY_SEGMENT_FINISHED), null))) {
            for (int limit : new int[] {1, 2, 10}) {
                assertThat(Pages.of(after -> listing.searchHistory(partition.key(), search, after, limit)))
                        .filteredOn(search::selects)
                        .hasSize(2)
                        .isEqualTo(all.stream().filter(search::selects).toList());
            }
        }
    }

    @Test
    @DisplayName("No partition is ruled out whose history has a match, whether in a commit of one change or of several")
    void partitionsThatMayHaveChanges() {
        SegmentRecord single = partition.putOne(Segments.finished(0, 9));
        TestPartition grouped = newPartition();
        SegmentRecord inGroup =
                grouped.put(Segments.started(0, 9), Segments.finished(10, 19)).get(1);
        TestPartition unfinished = newPartition();
        unfinished.put(Segments.started(0, 9));
        List<PartitionKey> keys = List.of(unfinished.key(), newPartition().key(), partition.key(), grouped.key());
        Set<SegmentState> finished = Set.of(SegmentState.COPY_SEGMENT_FINISHED);

        assertThat(mayHaveChanges(keys, new ChangeSearch(Long.MIN_VALUE, Set.of(), null)))
                .contains(unfinished.key(), partition.key(), grouped.key());
        assertThat(mayHaveChanges(keys, new ChangeSearch(1, finished, null))).contains(partition.key(), grouped.key());
        assertThat(mayHaveChanges(keys, new ChangeSearch(1, Set.of(), single.segmentId())))
                .contains(partition.key());
        assertThat(mayHaveChanges(keys, new ChangeSearch(1, finished, inGroup.segmentId())))
                .contains(grouped.key());
    }

    private List<PartitionKey> mayHaveChanges(List<PartitionKey> keys, ChangeSearch search) {
        Iterator<Boolean> answers = new PartitionScan(listing, () -> {}).mayHaveChanges(keys, search);
        return keys.stream().filter(key -> answers.next()).toList();
    }

    private static SegmentSum sum(List<SegmentRecord> rows, long newSinceMs) {
        long[] timestamps = rows.stream()
                .mapToLong(SegmentRecord::maxTimestampMs)
                .filter(timestamp -> timestamp >= 0)
                .toArray();
        return new SegmentSum(
                rows.size(),
                rows.stream().mapToLong(SegmentRecord::sizeInBytes).sum(),
                rows.stream().mapToLong(SegmentRecord::startOffset).min().orElse(-1),
                rows.stream().mapToLong(SegmentRecord::endOffset).max().orElse(-1),
                LongStream.of(timestamps).min().orElse(-1),
                LongStream.of(timestamps).max().orElse(-1),
                rows.stream()
                        .filter(row -> row.finished() && row.eventTimestampMs() >= newSinceMs)
                        .mapToLong(SegmentRecord::sizeInBytes)
                        .sum());
    }

    @Test
    @DisplayName("Clusters with similar ids share no records, partitions, segments or history")
    void isolated() {
        String id = "Aa-" + cluster;
        Map<TestPartition, PartitionCommit> written = new HashMap<>();
        for (String alike : List.of(id, id + " ", id.toLowerCase(Locale.ROOT), id + "/", "%", id + "_")) {
            assertThat(store().cluster(alike)).as("'%s'", alike).isEmpty();
            setState(harness(), alike, ClusterState.READY, 1);
            TestPartition own = new TestPartition(store(), new PartitionKey(alike, new UUID(1, 1), 0));
            assertThat(own.read(new Selection.All())).isEqualTo(Snapshot.NEW);
            PartitionCommit commit = own.next(Segments.finished(0, written.size()));
            own.apply(commit);
            written.put(own, commit);
        }
        written.forEach((own, commit) -> {
            String clusterId = own.key().clusterId();
            assertThat(store().cluster(clusterId)).map(ClusterRecord::clusterId).contains(clusterId);
            assertThat(own.read(new Selection.All())).isEqualTo(new Snapshot(commit.summary(), commit.segments()));
            assertThat(drain(10, after -> listing.partitions(clusterId, after, 10)))
                    .containsExactly(ListedPartition.of(own.key(), commit.summary()));
            assertThat(segments(listing, own.key(), Kept.LIVE, 10)).isEqualTo(commit.segments());
            assertThat(history(own)).isEqualTo(commit.changes());
        });
    }

    @Test
    @DisplayName("A page is strongly consistent: it sees every commit that was acknowledged before")
    void stronglyConsistent() {
        assertThat(partitions(10)).isEmpty();
        for (Kept kept : Kept.values()) {
            assertThat(segments(listing, partition.key(), kept, 10)).isEmpty();
        }
        for (int i = 0; i < 10; i++) {
            SegmentRecord started = partition.putOne(Segments.started(i, i));
            assertThat(segments(listing, partition.key(), Kept.LIVE, 100)).contains(started);
            SegmentRecord deleted = partition.putOne(Segments.in(SegmentState.DELETE_SEGMENT_FINISHED, started));
            assertThat(segments(listing, partition.key(), Kept.LIVE, 100)).isEmpty();
            assertThat(segments(listing, partition.key(), Kept.DELETED, 100)).contains(deleted);
            assertThat(partitions(10)).containsExactly(ListedPartition.of(partition.key(), partition.summary()));
        }
    }

    @Test
    @DisplayName("During writes, unchanged segments are listed once, and a deleted one is in at least one list")
    void concurrentWrites() throws Exception {
        List<SegmentRecord> staying = partition.put(Segments.finished(40));
        List<SegmentRecord> going = partition.put(Segments.finished(40));
        AtomicBoolean written = new AtomicBoolean();
        TestPartition writer = partition.through(open());
        Callable<Boolean> writing = () -> {
            try {
                for (int i = 0; i < going.size(); i++) {
                    writer.put(Segments.finished(i * 7L, i * 7L + 5));
                    writer.put(Segments.in(SegmentState.DELETE_SEGMENT_FINISHED, going.get(going.size() - 1 - i)));
                }
                return true;
            } finally {
                written.set(true);
            }
        };
        Callable<Boolean> reading = () -> {
            boolean last;
            do {
                last = written.get();
                List<SegmentRecord> live = segments(listing, partition.key(), Kept.LIVE, 7);
                List<SegmentRecord> deleted = segments(listing, partition.key(), Kept.DELETED, 7);
                assertThat(live)
                        .isSortedAccordingTo(ReadingContract.BY_POSITION)
                        .containsAll(staying);
                assertThat(live.stream().map(SegmentRecord::segmentId)).doesNotHaveDuplicates();
                assertThat(Stream.concat(live.stream(), deleted.stream()).map(SegmentRecord::segmentId))
                        .containsAll(
                                going.stream().map(SegmentRecord::segmentId).toList());
            } while (!last);
            return true;
        };
        Concurrently.run(List.of(writing, reading));
    }

    @Test
    @DisplayName("A page takes a bounded number of requests and rows, regardless of the catalogue's size")
    void boundedPages() {
        int many = CatalogueListing.MAX_PAGE + 100;
        partition.put(Segments.finished(many));
        for (int i = 0; i < 12; i++) {
            TestPartition.of(store(), cluster).put(Segments.finished(0, 9));
        }
        listing.verify();
        CountingListener.Cost page = counted.costOf(() -> listing.segments(partition.key(), Kept.LIVE, null, 10));
        assertThat(page.requests()).isEqualTo(1);
        assertThat(page.rows()).isLessThanOrEqualTo(11);
        assertThat(counted.costOf(() -> listing.segments(partition.key(), Kept.DELETED, null, 10))
                        .requests())
                .isEqualTo(1);
        CountingListener.Cost partitions = counted.costOf(() -> listing.partitions(cluster, null, 5));
        assertThat(partitions.requests()).isLessThanOrEqualTo(2);
        assertThat(partitions.rows()).isLessThanOrEqualTo(11);
        assertThat(segments(listing, partition.key(), Kept.LIVE, Integer.MAX_VALUE))
                .hasSize(many);
        assertThat(history(partition))
                .extracting(StateChange::version)
                .isEqualTo(LongStream.rangeClosed(1, many).boxed().toList());

        new PartitionScan(listing, () -> {}).readAll(List.of(partition.key()), large -> {
            SegmentRecord deletedMeanwhile = partition.putOne(Segments.deleted(0, 9));
            assertThat(large.segments(Kept.LIVE)).hasSize(many);
            assertThat(large.segments(Kept.DELETED))
                    .as("read after the last live page")
                    .containsExactly(deletedMeanwhile);
            assertThat(large.summary()).isEqualTo(partition.summary());
            assertThat(allOf(large)).filteredOn(SegmentRecord::finished).hasSize(many);
        });
    }

    @Test
    @DisplayName(
            "A scan reads in sets what the listings read one by one, also of other clusters and unwritten partitions")
    void scan() {
        List<PartitionKey> keys = new ArrayList<>();
        String other = newCluster();
        for (int i = 0; i < 24; i++) {
            TestPartition each = TestPartition.of(store(), i == 20 ? other : cluster);
            if (i % 4 != 3) {
                each.apply(each.next(
                        Map.of(i, 29L), Segments.finished(20, 29), Segments.started(0, i), Segments.deleted(40, 49)));
            }
            keys.add(each.key());
        }

        List<PartitionKey> scanned = new ArrayList<>();
        new PartitionScan(listing, () -> {}).readAll(keys, each -> {
            scanned.add(each.key());
            for (Kept kept : Kept.values()) {
                assertThat(each.segments(kept)).containsExactlyElementsOf(segments(listing, each.key(), kept, 10));
            }
            assertThat(allOf(each))
                    .containsExactlyInAnyOrderElementsOf(allOf(PartitionScan.Partition.of(listing, each.key())));
            assertThat(each.summary()).isEqualTo(listing.summary(each.key()));
        });
        assertThat(scanned).isEqualTo(keys);
    }

    private static List<SegmentRecord> allOf(PartitionScan.Partition scanned) {
        List<SegmentRecord> all = new ArrayList<>();
        scanned.allSegments().forEach(pages -> pages.forEach(all::add));
        return all;
    }

    @Test
    @DisplayName(
            "An excerpt has both ends, the last expired segment and the failed uploads, unless the store declines it")
    void excerpts() {
        List<SegmentRecord> finished = partition.put(Segments.finished(300));
        List<SegmentRecord> expected = new ArrayList<>(finished.subList(2, 7));
        expected.addAll(partition.put(
                Segments.in(SegmentState.DELETE_SEGMENT_STARTED, finished.get(0)),
                Segments.in(SegmentState.DELETE_SEGMENT_FINISHED, finished.get(1))));
        expected.addAll(finished.subList(296, 300));
        expected.addAll(partition.put(LongStream.range(300, 310)
                .mapToObj(i -> Segments.finished(i * 10, i * 10 + 9))
                .toArray(SegmentRecord[]::new)));
        for (int failures = 0; failures < 12; failures++) {
            expected.add(partition.putOne(Segments.deleted(3_100, 3_109)));
        }
        expected.add(partition.putOne(Segments.started(3_100, 3_109)));
        TestPartition unwritten = TestPartition.of(store(), cluster);
        List<Excerpt.Request> requests = List.of(
                new Excerpt.Request(partition.key(), 25, 3_000),
                new Excerpt.Request(unwritten.key(), -1, Long.MAX_VALUE));

        List<Optional<Excerpt>> found = new ArrayList<>();
        CountingListener.Cost cost = counted.costOf(() -> found.addAll(listing.excerpts(requests)));

        assertThat(found).hasSizeBetween(1, 2);
        assertThat(cost.rows()).isLessThan(finished.size() / 3);
        assertThat(found.get(0).stream()).allSatisfy(excerpt -> {
            assertThat(excerpt.segments()).doesNotHaveDuplicates().containsAll(expected);
            assertThat(excerpt.summary()).isEqualTo(listing.summary(partition.key()));
            assertThat(excerpt.omittedAfter()).isBetween(60L, 300L);
            assertThat(excerpt.omittedBefore()).isBetween(2_700L, 2_960L);
            assertThat(partition.all())
                    .filteredOn(segment -> !excerpt.omits(segment.startOffset(), segment.startOffset()))
                    .isSubsetOf(excerpt.segments());
        });
        assertThat(listing.excerpts(requests.subList(1, 2)).get(0).stream())
                .allMatch(excerpt ->
                        excerpt.segments().isEmpty() && excerpt.summary().version() == 0);
    }

    @Test
    @DisplayName("An excerpt has all of the segments that share a start offset, unless it omits that offset")
    void excerptsOfRepeatedUploads() {
        List<SegmentRecord> written = partition.put(LongStream.range(0, 100)
                .mapToObj(i -> Segments.finished(i / 5 * 10, i / 5 * 10 + 9))
                .toArray(SegmentRecord[]::new));

        Optional<Excerpt> found = listing.excerpts(List.of(new Excerpt.Request(partition.key(), -1, Long.MAX_VALUE)))
                .get(0);

        assertThat(found.stream())
                .allSatisfy(excerpt -> assertThat(written)
                        .filteredOn(segment -> !excerpt.omits(segment.startOffset(), segment.startOffset()))
                        .isNotEmpty()
                        .isSubsetOf(excerpt.segments()));
    }

    @Test
    @DisplayName("A partition's row has the stamp of its last commit")
    void stamp() {
        PartitionCommit commit = partition.next(Segments.started(0, 9)).stamped(new Random());
        partition.apply(commit);

        assertThat(listing.partitions(cluster))
                .extracting(ListedPartition::lastCommit)
                .containsExactly(commit.summary().lastCommit());
    }

    @Test
    @DisplayName("A history since a time has every change from that millisecond on")
    void historySince() {
        partition.put(Segments.started(0, 9));
        partition.put(Segments.started(10, 19), Segments.started(20, 29));
        List<RecordedChange> all = drain(10, after -> listing.history(partition.key(), after, 10));

        for (long sinceMs : new long[] {Long.MIN_VALUE, all.get(0).recordedAt().toEpochMilli()}) {
            assertThat(Pages.of(after -> listing.historySince(partition.key(), sinceMs, after, 2)))
                    .containsExactlyElementsOf(all);
        }
        assertThat(Pages.of(after -> listing.historySince(partition.key(), Long.MAX_VALUE, after, 2)))
                .as("a store may ignore the time")
                .isSubsetOf(all);
    }

    @Test
    @DisplayName("A history that begins at a version's position skips no later change")
    void historyPosition() {
        partition.put(Segments.started(0, 9), Segments.started(10, 19), Segments.started(20, 29));
        String position = listing.historyPosition(1);

        assertThat(Pages.of(after -> listing.history(partition.key(), after == null ? position : after, 10)))
                .extracting(recorded -> recorded.change().version())
                .containsExactlyElementsOf(position == null ? List.of(1L, 2L, 3L) : List.of(2L, 3L));
    }

    @Test
    @DisplayName("The store's own limit on the rows per second is one that a paced listing accepts")
    void paced() {
        partition.put(Segments.finished(0, 9));
        assertThat(listing.rowsPerSecond()).isPositive();
        assertThat(PacedListing.of(listing).segments(partition.key(), Kept.LIVE))
                .hasSize(1);
    }

    @Test
    @DisplayName("close may be called twice, and later calls throw Unavailable")
    void callsAfterClose() {
        listing.close();
        listing.close();
        assertUnavailable(listing::verify);
        assertUnavailable(listing::clusters);
        assertUnavailable(() -> listing.partitions(cluster, null, 1));
        assertUnavailable(() -> listing.segments(partition.key(), Kept.LIVE, null, 1));
    }
}
