package dev.shelfmark.tool.check.run;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;

import dev.shelfmark.audit.status.Problem;
import dev.shelfmark.retry.Backoff;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.rules.RowRules;
import dev.shelfmark.tool.check.rules.SegmentRules;
import dev.shelfmark.tool.check.rules.Verdict;
import dev.shelfmark.tool.check.snapshot.CatalogueMode;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.TopicExistence;
import dev.shelfmark.tool.check.snapshot.Topics;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Reaches a verdict on a partition that brokers may be changing. A healthy partition is read and judged once. If a
 * finding may be a false alarm, we drop the whole verdict, and judge a newer snapshot instead. Each snapshot keeps
 * all that the one before it knew, except for the part that was read again.
 */
final class PartitionCheck {

    private static final int MAX_READS = 5;
    private static final Backoff PAUSES = new Backoff(Duration.ofMillis(50), Duration.ofMillis(100));

    private final SnapshotReader reader;
    private final Topics topics;
    private final CatalogueMode mode;
    private final Consumer<String> onUnstable;

    /**
     * Creates the check for one run.
     *
     * @param onUnstable is told what was left out because a partition kept changing
     */
    PartitionCheck(SnapshotReader reader, Topics topics, CatalogueMode mode, Consumer<String> onUnstable) {
        this.reader = reader;
        this.topics = topics;
        this.mode = mode;
        this.onUnstable = onUnstable;
    }

    Verdict examine(PartitionSnapshot first) {
        Verdict verdict = judgeClosely(first);
        return verdict.findings().isEmpty() ? verdict : onceRowsAreStable(verdict);
    }

    /** Judges one read of the rows. Each step costs further requests, so it is taken only if the verdict depends on it. */
    private Verdict judgeClosely(PartitionSnapshot snapshot) {
        Verdict verdict = judge(reader.withObjectDetails(snapshot));
        if (needsCurrentLog(verdict)) {
            verdict = judge(reader.withCurrentLog(verdict.snapshot()));
        }
        if (needsAllRows(verdict)) {
            verdict = judge(reader.withAllRows(verdict.snapshot()));
        }
        if (needsCurrentTopic(verdict)) {
            verdict = judge(reader.withCurrentTopic(verdict.snapshot()));
        }
        return verdict;
    }

    /** Applies all rules, and sends no request. */
    private Verdict judge(PartitionSnapshot snapshot) {
        return SegmentRules.judge(snapshot).and(RowRules.evaluate(snapshot)).and(quarantineOf(snapshot));
    }

    private List<Finding> quarantineOf(PartitionSnapshot snapshot) {
        List<Quarantine> quarantines = topics.quarantineStatus().quarantinesAt(snapshot.key(), versionOf(snapshot));
        if (mode != CatalogueMode.IN_USE || quarantines.isEmpty()) {
            return List.of();
        }
        Problem problem = topics.quarantineStatus().problemOf(snapshot.key(), quarantines);
        return List.of(Finding.of(FindingCause.QUARANTINED, snapshot.place(), problem.text())
                .withAdvice(problem.advice()));
    }

    /**
     * A serious finding may be a false alarm if the log's start or end has moved since the run began, and the log's size
     * may show that objects have expired. Before a command gives up an abandoned segment, we also make sure that no
     * further election has brought its records back.
     */
    private static boolean needsCurrentLog(Verdict verdict) {
        PartitionSnapshot snapshot = verdict.snapshot();
        return verdict.findings().stream().anyMatch(finding -> switch (finding.cause()
                .severity()) {
            case LOSS -> true;
            case ERROR -> !snapshot.isPaused();
            case WARNING ->
                finding.cause() == FindingCause.POSSIBLE_LAST_COPY
                        || (finding.kind() == FindingType.OUTSIDE_LOG
                                && !snapshot.options().onlyReads());
        });
    }

    /**
     * The rows outside an excerpt may show that lost records have expired, or that another segment holds them. They may
     * also be those of an earlier log.
     */
    private boolean needsAllRows(Verdict verdict) {
        return verdict.snapshot().rows().isExcerpt()
                && (verdict.hasLoss() || reader.omitsEarlierLog(verdict.snapshot()));
    }

    /**
     * If a topic is deleted during the run, or its tiering is turned off, then the segments that Kafka deletes look as if
     * they were lost. The highest offsets go with them, so that old attempts look like a stalled upload. A command that
     * changes something keeps to the topics that it has planned with.
     */
    private static boolean needsCurrentTopic(Verdict verdict) {
        PartitionSnapshot snapshot = verdict.snapshot();
        boolean mayMislead = !verdict.findings().isEmpty()
                || snapshot.rows().summary().highestOffsets().isEmpty();
        return mayMislead
                && snapshot.options().onlyReads()
                && snapshot.topic().existence() == TopicExistence.PRESENT
                && !snapshot.isTieringOff()
                && (verdict.hasLoss()
                        || snapshot.rows().in(COPY_SEGMENT_FINISHED).isEmpty())
                && snapshot.hasRecentDeletion();
    }

    /**
     * Brokers keep writing while we read a partition, which can produce false findings. We therefore accept a verdict
     * only if the partition's version was the same before and after the read, and otherwise read the rows again.
     */
    private Verdict onceRowsAreStable(Verdict ofFirst) {
        PartitionSnapshot first = ofFirst.snapshot();
        // We searched the bucket after reading the rows, so a broker may have deleted a segment in between. Missing
        // objects therefore always take a second read, which version -1 forces.
        boolean missesObjects =
                ofFirst.has(FindingCause.ROW_WITHOUT_OBJECT) || ofFirst.has(FindingCause.DAMAGED_OBJECT);
        long versionBefore = missesObjects && !first.isPaused() ? -1 : topics.version(first.key());
        Set<Object> inEveryRead = new HashSet<>(identitiesIn(ofFirst));
        Verdict latest = ofFirst;
        for (int reads = 1; !latest.findings().isEmpty() && versionOf(latest.snapshot()) != versionBefore; reads++) {
            if (reads == MAX_READS) {
                return ofChangingRows(latest, inEveryRead);
            }
            if (reads > 1) {
                Ticker.SYSTEM.sleep(PAUSES.pause(reads));
            }
            versionBefore = versionOf(latest.snapshot());
            latest = judgeClosely(reader.withCurrentRows(latest.snapshot()));
            inEveryRead.retainAll(identitiesIn(latest));
        }
        return latest;
    }

    /**
     * The last resort for a partition that has changed during every read: the findings that appeared each time. The
     * summary is left out, because it can be compared with the rows only at the same version.
     */
    private Verdict ofChangingRows(Verdict latest, Set<Object> inEveryRead) {
        onUnstable.accept(
                "some partitions kept changing while they were read, so their partition summaries were not checked");
        List<Finding> lasting = latest.findings().stream()
                .filter(finding -> finding.cause() != FindingCause.SUMMARY_MISMATCH)
                .filter(finding -> inEveryRead.contains(finding.identity()))
                .toList();
        return new Verdict(latest.snapshot(), lasting, latest.givenUp());
    }

    private static long versionOf(PartitionSnapshot snapshot) {
        return snapshot.rows().summary().version();
    }

    private static Set<Object> identitiesIn(Verdict verdict) {
        return verdict.findings().stream().map(Finding::identity).collect(Collectors.toSet());
    }
}
