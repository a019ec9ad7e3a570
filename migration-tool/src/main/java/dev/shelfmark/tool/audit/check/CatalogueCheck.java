package dev.shelfmark.tool.audit.check;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.tool.inspect.CatalogueWalk;
import dev.shelfmark.tool.kafka.TopicInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Looks for anomalies, one partition at a time.
 *
 * <p>Brokers write while the pages of a partition are read. So findings count only if the partition's version was the
 * same before and after the read; otherwise the partition is read again. If it changes during every read, only findings
 * that all reads agree on are reported, and no head mismatches, which are meaningful only at one version.
 */
public final class CatalogueCheck {

    private static final int MAX_READS = 5;
    private static final Duration PAUSE = Duration.ofMillis(100);

    private final CatalogueWalk walk;
    private final CatalogueStore store;
    private final CheckSettings settings;
    private final @Nullable ClusterTopics topics;
    private final @Nullable CopyLag copyLag;
    private final Consumer<Anomaly> anomalies;
    private long restless;

    /**
     * Creates a check.
     *
     * @param topics the brokers' topics, or null if no brokers were asked
     * @param anomalies receives the anomalies
     */
    public CatalogueCheck(
            CatalogueWalk walk,
            CatalogueStore store,
            CheckSettings settings,
            @Nullable ClusterTopics topics,
            Consumer<Anomaly> anomalies) {
        this.walk = walk;
        this.store = store;
        this.settings = settings;
        this.topics = topics;
        this.copyLag = topics == null ? null : new CopyLag(settings, topics);
        this.anomalies = anomalies;
    }

    /** Checks every partition of the walk. */
    public void run() {
        walk.partitions(this::check, this::unreadable);
        end();
    }

    /** Reports what can be judged only after all partitions were checked. */
    public void end() {
        if (copyLag != null) {
            copyLag.report(anomalies);
        }
    }

    /** The number of partitions that changed during every read, so that their heads could not be checked. */
    public long restless() {
        return restless;
    }

    /** Reports the unreadable row of a partition. */
    public void unreadable(CatalogueWalk.UnreadablePartition row) {
        anomalies.accept(new Anomaly(
                row.clusterId(), "", row.id(), null, Finding.ofPartition(AnomalyKind.UNREADABLE_ROW, row.reason())));
    }

    public void check(PartitionSummary partition) {
        long version = partition.version();
        List<Finding> confirmed = null;
        for (int reads = 0; reads < MAX_READS; reads++) {
            PartitionFindings seen;
            try {
                seen = read(partition.key());
            } catch (StoreException.Corrupt e) {
                anomalies.accept(Anomaly.of(
                        partition, Finding.ofPartition(AnomalyKind.UNREADABLE_ROW, String.valueOf(e.getMessage()))));
                return;
            }
            if (seen.findings().isEmpty() || seen.version() == version) {
                report(partition, seen.findings());
                return;
            }
            version = seen.version();
            confirmed = confirmed == null ? seen.findings() : both(confirmed, seen.findings());
            LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(PAUSE.toNanos()) + 1);
        }
        restless++;
        report(
                partition,
                confirmed == null
                        ? List.of()
                        : confirmed.stream()
                                .filter(finding -> finding.kind() != AnomalyKind.HEAD_MISMATCH)
                                .toList());
    }

    private static List<Finding> both(List<Finding> before, List<Finding> now) {
        Set<Object> identities = before.stream().map(Finding::identity).collect(Collectors.toSet());
        return now.stream()
                .filter(finding -> identities.contains(finding.identity()))
                .toList();
    }

    private void report(PartitionSummary partition, List<Finding> findings) {
        findings.forEach(finding -> anomalies.accept(Anomaly.of(partition, finding)));
    }

    /** The findings of one read, and the version of the head afterwards. */
    private record PartitionFindings(long version, List<Finding> findings) {}

    private PartitionFindings read(PartitionKey key) {
        List<Rule> rules = rules(key);
        walk.segments(
                key,
                Kept.LIVE,
                segment -> rules.forEach(rule -> rule.live(segment)),
                row -> rules.forEach(rule -> rule.unreadable(row, Kept.LIVE)));
        walk.segments(
                key,
                Kept.DELETED,
                segment -> rules.forEach(rule -> rule.deleted(segment)),
                row -> rules.forEach(rule -> rule.unreadable(row, Kept.DELETED)));
        PartitionHead head = store.read(key, new Selection.HeadOnly(), unused -> {});
        List<Finding> findings = new ArrayList<>();
        rules.forEach(rule -> rule.end(head, findings::add));
        return new PartitionFindings(head.version(), findings);
    }

    private List<Rule> rules(PartitionKey key) {
        List<Rule> rules = new ArrayList<>(List.of(
                new UnreadableRule(),
                new HeadRule(),
                new GapRule(settings),
                new OverlapRule(
                        settings, topics == null ? settings.retention() : topics.retention(key, settings.retention())),
                DanglingRule.ofCopies(settings),
                DanglingRule.ofDeletions(settings),
                new LogStartRule(settings),
                new EpochsRule(),
                new HighestOffsetRule(),
                new PurgeRule(settings),
                new SmallSegmentsRule(settings)));
        if (topics != null && topics.knowsNothingOf(key)) {
            rules.add(new UnknownTopicRule(settings));
        }
        TopicInfo topic = topics == null ? null : topics.topic(key);
        if (copyLag != null && topic != null && topic.tiered() && !topic.copyDisabled() && topic.copyLagMs() >= 0) {
            rules.add(copyLag.rule(key, topic));
        }
        return rules;
    }
}
