package dev.shelfmark.plugin.cluster;

import dev.shelfmark.catalogue.CheckedServer;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.plugin.failover.Failover;
import dev.shelfmark.plugin.guard.DatabaseCheck;
import dev.shelfmark.store.PartitionKey;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Future;
import org.apache.kafka.common.TopicIdPartition;

/**
 * The one place that says whether a call may go ahead to the catalogue. It decides nothing by itself, but collects the
 * conclusions of the polls, so it never waits for the store. docs/design/refusals.md explains each refusal.
 *
 * <table>
 *   <caption>What a call needs</caption>
 *   <tr><th>condition<th>decided by<th>reads<th>writes
 *   <tr><td>a recent poll has accepted the database, and names the catalogue as the source of truth
 *       <td>{@link DatabaseCheck}, {@link ClusterLease}<td>fail<td>fail
 *   <tr><td>the server is still the one that this poll examined<td>{@link CheckedServer}<td>fail<td>wait
 *   <tr><td>no other process can be working as this broker<td>{@link DatabaseCheck}<td>go ahead<td>wait
 * </table>
 *
 * <p>Whether a partition has lost commits or is being repaired can be decided only after it has been read, so the
 * catalogue checks that with {@link Failover#guard} before every answer. A consumer's read that is refused here may still
 * be answered from memory, if the {@link OutageGate} admits it. Thread-safe.
 */
public final class CallGate {

    /** Less than the 30 s for which a repair waits until brokers have seen its lock. */
    private static final Duration OVERDUE = Duration.ofSeconds(20);

    private final String clusterId;
    private final ClusterLease lease;
    private final CheckedServer checkedServer;
    private final DatabaseCheck databaseCheck;
    private final ClusterWatch watch;
    private final Failover failover;

    public CallGate(
            String clusterId,
            ClusterLease lease,
            CheckedServer checkedServer,
            DatabaseCheck databaseCheck,
            ClusterWatch watch,
            Failover failover) {
        this.clusterId = clusterId;
        this.lease = lease;
        this.checkedServer = checkedServer;
        this.databaseCheck = databaseCheck;
        this.watch = watch;
        this.failover = failover;
    }

    /**
     * Whether a partition may lack rows that its summary does not count. A repair recounts the summary before it restores
     * the rows, so only its lock shows that, and an overdue poll is made up for at once.
     */
    public boolean mayLackRows(PartitionKey key, long nowNanos) {
        if (lease.age(nowNanos).compareTo(OVERDUE) > 0) {
            Future<?> unused = watch.nextPoll();
            return true;
        }
        return failover.mayLackRows(key);
    }

    /** Returns why a read must fail now; empty if it may go ahead. */
    public Optional<String> readRefusal(long nowNanos) {
        Optional<String> reason = lease.pausedBecause(nowNanos);
        if (reason.isPresent() || checkedServer.isAccepted()) {
            return reason;
        }
        watch.pollIfServerChanged();
        return Optional.of(
                "the database server has changed, and this broker is checking that it holds the same catalogue");
    }

    /** Returns why a write must fail now; empty if it may be queued until {@link #mayCommit}. */
    public Optional<String> writeRefusal(long nowNanos) {
        return readRefusal(nowNanos).filter(reason -> !databaseCheck.awaitsExamination());
    }

    /**
     * Returns the reason for rejecting a call when the last poll named no source of truth. If tiered storage has
     * resumed in the meantime, the reason says that the state has just changed.
     */
    public String whyThereIsNoSource(long nowNanos) {
        return readRefusal(nowNanos).orElse("the cluster's state has just changed");
    }

    /** Whether a queued write, or a replay of the journal, may be committed now. */
    public boolean mayCommit() {
        watch.pollIfServerChanged();
        return databaseCheck.mayWrite();
    }

    /** Whether Kafka's tasks should run for a partition. */
    public boolean isReady(TopicIdPartition partition, long nowNanos) {
        return readRefusal(nowNanos).isEmpty() && !failover.isQuarantined(KafkaMapping.key(clusterId, partition));
    }

    /**
     * Returns the catalogue's key for a call that may go ahead. On the first call for a partition, this also reads
     * Kafka's own files from the disk, to make sure that the watermark covers the records that this broker has already
     * deleted locally.
     */
    public PartitionKey keyAfterLocalLogCheck(TopicIdPartition partition) {
        PartitionKey key = KafkaMapping.key(clusterId, partition);
        failover.compareWithLocalLog(key, partition.topic());
        return key;
    }
}
