package dev.shelfmark.catalogue;

import dev.shelfmark.store.BatchVersionReader;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitId;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** The reference store, which records its requests and fails on demand. */
class WatchedStore extends ForwardingStore {

    /** What happens to a commit. */
    enum Fate {
        UNAVAILABLE,
        ANSWER_LOST,
        LOST_ON_THE_WAY
    }

    volatile CatalogueStore reference;
    final List<String> asked = new CopyOnWriteArrayList<>();
    final Queue<Fate> fates = new ArrayDeque<>();
    volatile boolean down;
    volatile Runnable beforeRead = () -> {};

    /** Runs before each segment but a read's first. */
    volatile Runnable beforeNextSegment = () -> {};

    /** Segments whose records are gone although the summary counts them. */
    volatile Set<UUID> lost = Set.of();

    /** Whether the summaries' own rows are gone, while their highest offsets remain. */
    volatile boolean hasLostSummaries;

    volatile Runnable beforeCommit = () -> {};

    /** Runs when a commit was applied or is in conflict, and its answer is not lost. */
    volatile Runnable afterCommit = () -> {};

    WatchedStore(InMemoryCatalogueStore.Database database, Duration retention) {
        reference =
                new InMemoryCatalogueStore(database, new Retention(retention, Duration.ofDays(1)), StoreListener.NONE);
    }

    static InMemoryCatalogueStore.Database database() {
        return new InMemoryCatalogueStore.Database(Clock.systemUTC());
    }

    /** A store that reads a set with one request. */
    static final class OfSets extends WatchedStore {

        /** Runs when a set has been read, before the caller learns that. */
        volatile Runnable afterSet = () -> {};

        OfSets(InMemoryCatalogueStore.Database database, Duration retention) {
            super(database, retention);
        }

        @Override
        public Map<PartitionKey, PartitionSummary> readSet(
                Map<PartitionKey, Selection.InSet> selections, BiConsumer<PartitionKey, SegmentRecord> segments) {
            asked.add(selections.values().iterator().next().getClass().getSimpleName() + " of " + selections.size());
            ensureUp();
            Map<PartitionKey, PartitionSummary> summaries = reference.readSet(selections, (key, segment) -> {
                if (!lost.contains(segment.segmentId())) {
                    segments.accept(key, segment);
                }
            });
            afterSet.run();
            Map<PartitionKey, PartitionSummary> remains = new HashMap<>(summaries);
            remains.replaceAll((key, summary) -> remainsOf(summary));
            return remains;
        }
    }

    /** A store that also reads versions in batches. */
    static final class OfVersions extends WatchedStore implements BatchVersionReader {
        volatile Runnable beforeVersions = () -> {};

        OfVersions(InMemoryCatalogueStore.Database database, Duration retention) {
            super(database, retention);
        }

        @Override
        public Map<PartitionKey, CommitId> versions(String clusterId, List<PartitionKey> keys) {
            asked.add("versions of " + keys.size());
            beforeVersions.run();
            ensureUp();
            Map<PartitionKey, CommitId> versions = new HashMap<>();
            for (PartitionKey key : keys) {
                PartitionSummary summary = reference.read(key, new Selection.SummaryOnly(), unused -> {});
                if (summary.version() > 0) {
                    versions.put(key, summary.lastCommit());
                }
            }
            return versions;
        }
    }

    PartitionSummary remainsOf(PartitionSummary summary) {
        return hasLostSummaries
                ? new PartitionSummary(0, "", 0, 0, PartitionDeletion.NONE, summary.storedOffsets())
                : summary;
    }

    @Override
    protected void ensureUp() {
        if (down) {
            throw new StoreException.Unavailable("down", null);
        }
    }

    @Override
    protected CatalogueStore target() {
        return reference;
    }

    @Override
    public PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
        asked.add(selection.getClass().getSimpleName()
                + (selection instanceof Selection.ById byId
                        ? " of " + byId.segmentIds().size()
                        : ""));
        beforeRead.run();
        ensureUp();
        boolean[] begun = new boolean[1];
        PartitionSummary summary = reference.read(key, selection, segment -> {
            if (lost.contains(segment.segmentId())) {
                return;
            }
            if (begun[0]) {
                beforeNextSegment.run();
            }
            begun[0] = true;
            segments.accept(segment);
        });
        return remainsOf(summary);
    }

    @Override
    public CommitResult commit(PartitionKey key, PartitionCommit commit) {
        asked.add("commit of " + commit.segments().size());
        beforeCommit.run();
        ensureUp();
        Fate fate = fates.poll();
        if (fate == Fate.UNAVAILABLE) {
            throw new StoreException.Unavailable("not sent", null);
        }
        if (fate == Fate.LOST_ON_THE_WAY) {
            throw new StoreException.OutcomeUnknown("lost on the way", null);
        }
        CommitResult result = reference.commit(key, commit);
        if (fate == Fate.ANSWER_LOST) {
            throw new StoreException.OutcomeUnknown("answer lost", null);
        }
        afterCommit.run();
        return result;
    }
}
