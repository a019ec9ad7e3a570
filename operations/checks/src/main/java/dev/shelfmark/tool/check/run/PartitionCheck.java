package dev.shelfmark.tool.check.run;

import dev.shelfmark.retry.Backoff;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.rules.RowRules;
import dev.shelfmark.tool.check.rules.SegmentRules;
import dev.shelfmark.tool.check.snapshot.CatalogueMode;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.Topics;
import dev.shelfmark.tool.support.log.Gap;
import dev.shelfmark.tool.support.log.GivenUpGaps;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Applies the rules to a partition's snapshot, and makes sure of their findings. A healthy partition is read and judged
 * once. A finding is never changed: if it may be a false alarm, we read a newer snapshot, and judge that one instead.
 *
 * <p>Brokers keep writing while we read a partition, which can produce false findings. We therefore accept findings
 * only if the partition's version was the same before and after the read, and otherwise read it again. If it changes
 * during every read, we report only the findings that appeared each time. We then also drop any mismatch between the
 * summary and the rows, because the two can only be compared at the same version.
 */
final class PartitionCheck {

    private static final Set<FindingCause> OF_MISSING_OBJECTS =
            Set.of(FindingCause.ROW_WITHOUT_OBJECT, FindingCause.DAMAGED_OBJECT);
    private static final int MAX_READS = 5;
    private static final Backoff PAUSES = new Backoff(Duration.ofMillis(50), Duration.ofMillis(100));

    /**
     * One read of a partition, with the resulting findings.
     *
     * @param givenUp the gaps that are no findings, because they were given up, and the plugin passes them
     */
    record Evaluation(PartitionSnapshot snapshot, List<Finding> findings, List<Gap> givenUp) {

        /** Applies the rules that compare the rows with the objects and with the log. */
        static Evaluation ofSegments(PartitionSnapshot snapshot) {
            GivenUpGaps recorded = snapshot.rows().givenUp();
            List<Finding> findings = new ArrayList<>();
            List<Gap> givenUp = new ArrayList<>();
            for (Finding finding : SegmentRules.evaluate(snapshot)) {
                if (finding.gap() != null && recorded.accepts(finding.gap())) {
                    givenUp.add(finding.gap());
                } else {
                    findings.add(finding);
                }
            }
            return new Evaluation(snapshot, findings, givenUp);
        }

        long version() {
            return snapshot.rows().summary().version();
        }

        boolean missesObjects() {
            return findings.stream().map(Finding::cause).anyMatch(OF_MISSING_OBJECTS::contains);
        }

        Set<Object> identities() {
            return findings.stream().map(Finding::identity).collect(Collectors.toSet());
        }
    }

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

    /** Judges a partition, and reads it again for as long as it has findings and keeps changing. */
    Evaluation examine(PartitionSnapshot first) {
        Evaluation latest = evaluate(first);
        if (latest.findings().isEmpty()) {
            return latest;
        }
        // If objects are missing and brokers are writing, use version -1 to force a second read. We searched the bucket
        // after reading the rows, so a broker may have deleted the segment in between.
        long versionBefore = latest.missesObjects() && !first.isPaused() ? -1 : topics.version(first.key());
        Set<Object> inEveryRead = new HashSet<>(latest.identities());
        for (int reads = 1; !latest.findings().isEmpty() && latest.version() != versionBefore; reads++) {
            if (reads == MAX_READS) {
                onUnstable.accept("some partitions kept changing while they were read, so their partition summaries"
                        + " were not checked");
                List<Finding> confirmed = latest.findings().stream()
                        .filter(finding -> finding.cause() != FindingCause.SUMMARY_MISMATCH)
                        .filter(finding -> inEveryRead.contains(finding.identity()))
                        .toList();
                return new Evaluation(latest.snapshot(), confirmed, latest.givenUp());
            }
            if (reads > 1) {
                Ticker.SYSTEM.sleep(PAUSES.pause(reads));
            }
            versionBefore = latest.version();
            latest = evaluate(first.withRows(reader.readAgain(latest.snapshot())));
            inEveryRead.retainAll(latest.identities());
        }
        return latest;
    }

    private Evaluation evaluate(PartitionSnapshot listed) {
        PartitionSnapshot snapshot = reader.withObjects(listed);
        Evaluation ofSegments = Evaluation.ofSegments(snapshot);
        if (ofSegments.findings().stream().anyMatch(finding -> needsCurrentLog(finding, snapshot))) {
            ofSegments = Evaluation.ofSegments(reader.withCurrentLog(snapshot));
        }
        if (snapshot.rows().isExcerpt()
                && (ofSegments.findings().stream().anyMatch(PartitionCheck::isLoss)
                        || reader.omitsEarlierLog(snapshot))) {
            // Read the whole partition, because the rows outside the excerpt may show that the records have expired, or
            // that another segment holds them.
            return evaluate(snapshot.withRows(reader.readRows(snapshot.key())));
        }
        List<Finding> findings = new ArrayList<>(ofSegments.findings());
        findings.addAll(RowRules.evaluate(snapshot));
        List<Quarantine> quarantines = topics.quarantineStatus()
                .quarantinesAt(snapshot.key(), snapshot.rows().summary().version());
        if (mode == CatalogueMode.IN_USE && !quarantines.isEmpty()) {
            findings.add(Finding.ofQuarantines(snapshot.place(), quarantines));
        }
        findings.sort(Comparator.comparing(Finding::cause));
        return new Evaluation(snapshot, findings, ofSegments.givenUp());
    }

    private static boolean isLoss(Finding finding) {
        return finding.cause().severity() == FindingCause.Severity.LOSS;
    }

    /**
     * Whether to ask the leader again before reporting a finding. A serious finding may be a false alarm if the log's
     * start or end has moved since the run began, and the log's size may show that objects have expired. Before a command
     * gives up an abandoned segment, we also make sure that no further election has brought its records back.
     */
    private static boolean needsCurrentLog(Finding finding, PartitionSnapshot snapshot) {
        return switch (finding.cause().severity()) {
            case LOSS -> true;
            case ERROR -> !snapshot.isPaused();
            case WARNING ->
                finding.cause() == FindingCause.POSSIBLE_LAST_COPY
                        || (finding.kind() == FindingType.OUTSIDE_LOG
                                && !snapshot.options().onlyReads());
        };
    }
}
