package dev.shelfmark.catalogue;

import dev.shelfmark.catalogue.rules.RememberedCommit;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.JournalMark;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * The commits that this process has made lately, in memory. After a failover it writes again those that the database has
 * lost. {@link JournalMark}s divide them into those that a database must have, and those that it may lack. Thread-safe.
 */
public final class CommitJournal {

    /** How long a commit is kept. */
    public static final Duration RETENTION = Duration.ofMinutes(15);

    /** How many records of segments a broker keeps at most. Each takes about 300 bytes, plus its custom metadata. */
    public static final int MAX_RECORDS = 100_000;

    private final StoreTrust trust;
    private final Ticker ticker;
    private final int maxRecords;
    private final List<RememberedCommit> inFlight = new ArrayList<>();
    private final Deque<Entry> finished = new ArrayDeque<>();
    private int records;
    private long mark;
    private long lastEvictedMark = -1;

    /**
     * A commit that was applied, or may have been.
     *
     * @param mark the latest mark when the store's call ended
     */
    private record Entry(RememberedCommit commit, long mark, long finishedAtNanos) {

        int weight() {
            return Math.max(1, commit.segments().size());
        }
    }

    /** Creates an empty journal that keeps at most so many records of segments. */
    public CommitJournal(StoreTrust trust, Ticker ticker, int maxRecords) {
        this.trust = trust;
        this.ticker = ticker;
        this.maxRecords = maxRecords;
    }

    /**
     * Sends a commit, and remembers it unless it was certainly not applied. Another broker may act on a commit whose
     * outcome this one never learns.
     *
     * @throws StoreException as {@link CatalogueStore#commit} does, and if the store is not trusted
     */
    public CommitResult commit(CatalogueStore store, PartitionKey key, PartitionCommit commit) {
        RememberedCommit sent = RememberedCommit.of(key, commit);
        begin(sent);
        try {
            // After begin: a healing round revokes the trust first, so it either stops this commit or sees it.
            trust.require();
            CommitResult result = store.commit(key, commit);
            if (result instanceof CommitResult.Committed) {
                append(sent.asAcknowledged());
            }
            return result;
        } catch (RuntimeException | Error e) {
            if (mayBeApplied(e)) {
                append(sent);
            }
            throw e;
        } finally {
            end(sent);
        }
    }

    /** Any failure that the store did not report, for example an OutOfMemoryError, leaves the outcome unknown too. */
    static boolean mayBeApplied(Throwable failure) {
        return failure instanceof StoreException.OutcomeUnknown || !(failure instanceof StoreException);
    }

    private synchronized void begin(RememberedCommit commit) {
        inFlight.add(commit);
    }

    private synchronized void end(RememberedCommit commit) {
        inFlight.remove(commit);
    }

    private synchronized void append(RememberedCommit commit) {
        Entry entry = new Entry(commit, mark, ticker.nanoTime());
        finished.addLast(entry);
        records += entry.weight();
        while (records > maxRecords) {
            evictOldest();
        }
    }

    private void evictOldest() {
        Entry oldest = finished.removeFirst();
        records -= oldest.weight();
        lastEvictedMark = oldest.mark();
    }

    /** Forgets old commits. Called only while the store is trusted, so that a long outage costs none. */
    public synchronized void evictExpired() {
        long now = ticker.nanoTime();
        while (!finished.isEmpty() && now - finished.getFirst().finishedAtNanos() > RETENTION.toNanos()) {
            evictOldest();
        }
    }

    /** Forgets all commits, because they belong to a catalogue that was replaced. */
    public synchronized void clear() {
        finished.clear();
        records = 0;
    }

    /** Returns the number of the latest mark; 0 before the first. */
    public synchronized long mark() {
        return mark;
    }

    /** Begins a new mark, which the caller then writes to the store. Returns its number. */
    public synchronized long nextMark() {
        return ++mark;
    }

    /** Whether the journal has every commit of this process that a database with that mark may lack. */
    public synchronized boolean reachesBackTo(long storedMark) {
        return lastEvictedMark < storedMark;
    }

    /** Returns the commits that a database with that mark may lack, oldest first. */
    public synchronized List<RememberedCommit> since(long storedMark) {
        List<RememberedCommit> commits = new ArrayList<>();
        for (Entry entry : finished) {
            if (entry.mark() >= storedMark) {
                commits.add(entry.commit());
            }
        }
        commits.addAll(inFlight);
        return commits;
    }

    /** Returns the commits that had ended before that mark was begun, oldest first. */
    public synchronized List<RememberedCommit> before(long storedMark) {
        return finished.stream()
                .filter(entry -> entry.mark() < storedMark)
                .map(Entry::commit)
                .toList();
    }

    /** Returns how many records of segments the journal has. */
    public synchronized int records() {
        return records;
    }
}
