package dev.shelfmark.tool.check.run;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.Excerpt;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.PartitionScan;
import dev.shelfmark.tool.check.outcome.KnownExcerpts;
import dev.shelfmark.tool.check.snapshot.CatalogueMode;
import dev.shelfmark.tool.check.snapshot.KnownTopic;
import dev.shelfmark.tool.check.snapshot.PartitionRows;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.SegmentObjects;
import dev.shelfmark.tool.check.snapshot.Sources;
import dev.shelfmark.tool.check.snapshot.Topics;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.Leaders;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import dev.shelfmark.tool.support.kafka.TopicStatus;
import dev.shelfmark.tool.support.log.EarlierLog;
import dev.shelfmark.tool.support.log.LeaderLog;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/**
 * Reads the snapshots of the selected partitions for one run. At most one large partition and one set of small
 * partitions are in memory at a time. In a quick check, a snapshot contains only an {@link Excerpt} of the rows, if the
 * store can provide one.
 */
final class SnapshotReader {

    private static final Comparator<PartitionKey> ORDER =
            Comparator.comparing(PartitionKey::topicId).thenComparingInt(PartitionKey::partition);

    /** An excerpt always includes the tiered segments on the leader's disk if there are about this many, or fewer. */
    private static final int FEW_LOCAL_SEGMENTS = 24;

    private final ConsistencyChecker checker;
    private final Sources sources;
    private final Topics topics;
    private final @Nullable BucketIndex index;
    private final CheckScope scope;
    private final Runnable pageCounter;
    private final @Nullable OutcomeCheck outcomes;
    private final KnownExcerpts known;
    private final boolean endsOnly;
    private final Map<String, Map<TopicIdPartition, PartitionLog>> localLogs = new HashMap<>();

    /**
     * Creates a reader.
     *
     * @param outcomes null unless the run has already asked the leaders about their logs
     * @param endsOnly whether an excerpt of each partition is enough
     */
    SnapshotReader(
            ConsistencyChecker checker,
            Sources sources,
            CheckScope scope,
            @Nullable OutcomeCheck outcomes,
            boolean endsOnly) {
        this.outcomes = outcomes;
        this.known = outcomes == null
                ? new KnownExcerpts(0)
                : outcomes.observations().excerpts();
        this.endsOnly = endsOnly;
        this.checker = checker;
        this.sources = sources;
        this.topics = checker.topics();
        this.index = checker.bucketIndex();
        this.scope = scope;
        this.pageCounter = checker.progressCounter("pages read");
    }

    /**
     * Calls the action with a snapshot of each selected partition that is known to the catalogue, the brokers or the
     * bucket.
     *
     * @param tiered supplies each partition's value for {@link PartitionSnapshot#tiered}
     */
    void forEach(Function<PartitionKey, @Nullable Answer<TieredOffsets>> tiered, Consumer<PartitionSnapshot> action) {
        Set<PartitionKey> keys = new LinkedHashSet<>(topics.selected());
        if (index != null) {
            index.partitions().stream().filter(topics::isSelected).forEach(keys::add);
        }
        keys.removeIf(scope.partitions().negate().or(topics::isDeletedCompletely));
        keys.addAll(scope.required());
        Map<PartitionKey, LeaderLog> logs = topics.logs(keys);
        BiConsumer<PartitionKey, PartitionRows> withRows = (key, rows) -> {
            // The leader may have fallen silent since, and we must not wait for it again in each of its partitions.
            boolean isUnanswered = sources.isUnanswered(topics.partition(key).topicPartition());
            action.accept(snapshot(key, rows, isUnanswered ? null : logs.get(key), tiered.apply(key)));
        };
        List<PartitionKey> unread = keys.stream().sorted(ORDER).toList();
        if (endsOnly) {
            unread = readExcerpts(unread, logs, tiered, withRows);
        }
        new PartitionScan(sources.listing(), checker::requireRunning)
                .readAll(unread, partition -> withRows.accept(partition.key(), readRows(partition)));
    }

    private PartitionSnapshot snapshot(
            PartitionKey key, PartitionRows rows, @Nullable LeaderLog log, @Nullable Answer<TieredOffsets> tiered) {
        Map<UUID, SegmentObjects> objects = index == null ? null : index.segments(key);
        KnownTopic topic = topics.topic(
                key.topicId(),
                () -> topicNameIn(objects).or(() -> topics.quarantineStatus().topicNameOf(key)));
        return new PartitionSnapshot(
                key,
                topic,
                rows,
                log,
                tiered,
                null,
                objects,
                mayMissObjects(),
                modeOf(key),
                checker.now(),
                checker.options());
    }

    /**
     * Calls the action with an excerpt of each partition, provided that the store can supply
     * one. Returns the partitions that must still be read in full.
     */
    private List<PartitionKey> readExcerpts(
            List<PartitionKey> keys,
            Map<PartitionKey, LeaderLog> logs,
            Function<PartitionKey, @Nullable Answer<TieredOffsets>> tiered,
            BiConsumer<PartitionKey, PartitionRows> action) {
        Set<PartitionKey> unread = new LinkedHashSet<>(keys);
        List<Excerpt.Request> requests = new ArrayList<>();
        for (PartitionKey key : keys) {
            Answer<TieredOffsets> offsets = tiered.apply(key);
            Excerpt.Request request = excerptRequest(key, logs.get(key), offsets);
            long latestTiered = offsets == null
                    ? -1
                    : offsets.map(TieredOffsets::latestTiered).orElse(-1L);
            known.find(request, topics.version(key), latestTiered, checker.now())
                    .ifPresentOrElse(
                            unchanged -> {
                                unread.remove(key);
                                action.accept(key, PartitionRows.of(unchanged));
                            },
                            () -> requests.add(request));
        }
        int next = 0;
        while (next < requests.size()) {
            pageCounter.run();
            List<Excerpt.Request> page =
                    requests.subList(next, Math.min(requests.size(), next + CatalogueListing.MAX_PAGE));
            for (Optional<Excerpt> excerpt : sources.listing().excerpts(page)) {
                Excerpt.Request request = requests.get(next++);
                PartitionKey key = request.key();
                if (excerpt.isPresent()) {
                    known.put(request, excerpt.get(), checker.now());
                    unread.remove(key);
                    action.accept(key, PartitionRows.of(excerpt.get()));
                }
            }
        }
        return List.copyOf(unread);
    }

    /**
     * Builds a request for the segments that retention should have deleted, and for those that are still on the
     * leader's disk. The latter tell exactly how many bytes are waiting for their upload. However, the disk may hold the
     * whole log, so we ask for many such segments only if a closed segment seems to be waiting.
     */
    private Excerpt.Request excerptRequest(
            PartitionKey key, @Nullable LeaderLog log, @Nullable Answer<TieredOffsets> answer) {
        if (hasOnlyLeftovers(key)) {
            return Excerpt.Request.ofLeftovers(key);
        }
        long upTo = log == null ? -1 : log.start();
        TieredOffsets tiered = answer == null ? null : answer.known().orElse(null);
        if (tiered == null) {
            return new Excerpt.Request(key, upTo, Long.MAX_VALUE);
        }
        PartitionLog earlier = outcomes == null ? null : outcomes.log(topics.partition(key));
        long localStart = Math.min(earlier == null ? Long.MAX_VALUE : earlier.localStart(), tiered.localStart());
        boolean isNewestEnough = earlier != null
                && estimateLocalSegments(key, earlier, tiered) > FEW_LOCAL_SEGMENTS
                && estimateWaitingBytes(key, earlier, tiered) <= earlier.topic().segmentBytes();
        return new Excerpt.Request(key, upTo, isNewestEnough ? Long.MAX_VALUE : localStart);
    }

    private boolean hasOnlyLeftovers(PartitionKey key) {
        KnownTopic topic = topics.all().get(key.topicId());
        return topic != null
                && (topic.existence().isDeleted()
                        || (topic.info() != null && topic.info().isTieringOff()));
    }

    /** Estimates how many tiered segments are still on the leader's disk, from their share of the offsets. */
    private double estimateLocalSegments(PartitionKey key, PartitionLog log, TieredOffsets tiered) {
        ListedPartition listed = topics.listed().get(key);
        double share = (double) (tiered.end() - log.localStart()) / Math.max(1, tiered.end() - log.start());
        return listed == null ? 0 : listed.liveSegments() * share;
    }

    /**
     * Estimates the size of the records that are not tiered, from their share of the offsets on the leader's disk. That is
     * far too low if records have become larger, but whatever the log has gained since the last upload is waiting too.
     */
    private long estimateWaitingBytes(PartitionKey key, PartitionLog log, TieredOffsets tiered) {
        double share = (double) (log.end() - tiered.end()) / Math.max(1, log.end() - log.localStart());
        return Math.max(
                (long) (log.bytes().orElse(0) * share),
                outcomes == null ? 0 : outcomes.growthSince(key, log, tiered.end()));
    }

    private CatalogueMode modeOf(PartitionKey key) {
        return topics.quarantinesOf(key).isEmpty() ? scope.mode() : CatalogueMode.PAUSED;
    }

    private Optional<String> topicNameIn(@Nullable Map<UUID, SegmentObjects> objects) {
        if (index == null || objects == null) {
            return Optional.empty();
        }
        return index.topicName(objects);
    }

    /** Reads a partition's rows again. If the snapshot held only an excerpt, we ask for an excerpt again. */
    PartitionSnapshot withCurrentRows(PartitionSnapshot snapshot) {
        PartitionKey key = snapshot.key();
        Optional<Excerpt> excerpt = snapshot.rows().isExcerpt()
                ? sources.listing()
                        .excerpts(List.of(excerptRequest(key, snapshot.log(), snapshot.tiered())))
                        .get(0)
                : Optional.empty();
        return snapshot.withRows(excerpt.map(PartitionRows::of).orElseGet(() -> readRows(key)));
    }

    /**
     * Whether a partition may have an earlier log, which an excerpt leaves out once the new log has grown around it. Only
     * a partition whose summary allows for one costs a request.
     */
    boolean omitsEarlierLog(PartitionSnapshot snapshot) {
        LeaderLog log = snapshot.log();
        if (log == null) {
            return false;
        }
        return EarlierLog.possibleEnds(snapshot.rows().summary().highestOffsets(), log).stream()
                .flatMap(end -> finishedRowsAt(end, snapshot.key()).stream())
                .anyMatch(snapshot::isOlderThanLeadersEpochs);
    }

    private List<SegmentRecord> finishedRowsAt(long offset, PartitionKey key) {
        List<SegmentRecord> rows = new ArrayList<>();
        sources.listing().read(key, new Selection.Holding(offset, true), rows::add);
        return rows;
    }

    /** Reads all rows of one partition. */
    PartitionRows readRows(PartitionKey key) {
        return readRows(PartitionScan.Partition.of(sources.listing(), key));
    }

    private PartitionRows readRows(PartitionScan.Partition partition) {
        PartitionRows rows = PartitionRows.read(partition, topics.version(partition.key()), pageCounter);
        if (index != null && modeOf(partition.key()) == CatalogueMode.PAUSED) {
            // Learn from the surviving rows which fields the custom metadata has, so that rebuilt rows get the same
            // fields.
            for (SegmentRecord row : rows.in(COPY_SEGMENT_FINISHED)) {
                index.bucket().inferFieldsFrom(row.customMetadata());
            }
        }
        return rows;
    }

    /** Returns a snapshot that also has the details about its objects that the listing does not provide. */
    PartitionSnapshot withObjectDetails(PartitionSnapshot snapshot) {
        if (index == null) {
            return snapshot;
        }
        PartitionSnapshot detailed = index.withDetails(snapshot);
        // The search for lost objects may just have shown that the listing is incomplete.
        return detailed.withMayMissObjects(mayMissObjects());
    }

    Optional<String> whySizesWereNotCompared() {
        return index == null ? Optional.empty() : index.whySizesWereNotCompared();
    }

    Optional<String> whyListingIsIncomplete() {
        return index == null ? Optional.empty() : index.whyListingIsIncomplete();
    }

    /** Whether the bucket may have objects that its listing lacks. An inventory always lacks the newest ones. */
    private boolean mayMissObjects() {
        return index == null
                ? checker.whyBucketIsUnlisted().isPresent()
                : index.bucket().hasInventory() || whyListingIsIncomplete().isPresent();
    }

    /** Asks the leader again about its log, and adds the {@linkplain #readLocalLog size} of its local part. */
    PartitionSnapshot withCurrentLog(PartitionSnapshot snapshot) {
        PartitionLog onDisk = readLocalLog(snapshot);
        return snapshot.withLog(topics.logs(List.of(snapshot.key())).get(snapshot.key()), onDisk);
    }

    /**
     * Replaces an excerpt with all rows of the partition. We then ask the leader again, because retention may have
     * deleted rows since its last answer.
     */
    PartitionSnapshot withAllRows(PartitionSnapshot excerpt) {
        return withCurrentLog(withObjectDetails(excerpt.withRows(readRows(excerpt.key()))));
    }

    /** Asks the brokers again whether the topic exists, and about its settings. */
    PartitionSnapshot withCurrentTopic(PartitionSnapshot snapshot) {
        TopicIdPartition partition = snapshot.partition();
        Brokers brokers = Objects.requireNonNull(sources.brokers());
        if (brokers.topicStatus(partition.topicId(), partition.topic()).presence() == TopicStatus.Presence.GONE) {
            return snapshot.withTopic(snapshot.topic().justDeleted());
        }
        Leaders leaders = Objects.requireNonNull(sources.leaders());
        PartitionLog log =
                Answer.onlyKnown(leaders.logs(List.of(partition.topic()))).get(partition);
        return log == null ? snapshot : snapshot.withTopic(snapshot.topic().withInfo(log.topic()));
    }

    /**
     * Returns null unless retention depends on the size. Brokers report all their logs at once, so we ask only once for each
     * topic. An older size does not include the records since then, so it excuses no loss that the current one would not.
     */
    private @Nullable PartitionLog readLocalLog(PartitionSnapshot snapshot) {
        Leaders leaders = sources.leaders();
        TopicInfo topic = snapshot.topic().info();
        if (leaders == null || topic == null || topic.retentionBytes() < 0) {
            return null;
        }
        return localLogs
                .computeIfAbsent(topic.name(), name -> Answer.onlyKnown(leaders.logs(List.of(name))))
                .get(snapshot.partition());
    }
}
