package dev.shelfmark.tool.check.run;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.finding.CheckSummary.Unexamined;
import dev.shelfmark.tool.check.finding.CheckedPartition;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.rules.Verdict;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.Sources;
import dev.shelfmark.tool.check.snapshot.Topics;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One run of the checker over the selected partitions of a cluster. Start reading at {@link #forEachPartition}.
 */
final class CheckRun {

    private final ConsistencyChecker checker;
    private final Sources sources;
    private final Topics topics;
    private final CheckScope scope;
    private final Omissions omissions;
    private final SnapshotReader reader;
    private final PartitionCheck check;
    private final @Nullable OutcomeCheck outcomes;

    private final Set<PartitionKey> reportedAsDamaged = new HashSet<>();
    private long partitions;
    private long segments;
    private long rows;

    /**
     * @param outcomes null to leave out the outcomes, for example because a repair cannot fix them
     */
    CheckRun(ConsistencyChecker checker, Sources sources, CheckScope scope, @Nullable OutcomeCheck outcomes) {
        this.checker = checker;
        this.sources = sources;
        this.topics = checker.topics();
        this.scope = scope;
        this.omissions = new Omissions(sources, topics);
        checker.whyBucketIsUnlisted()
                .ifPresent(why ->
                        omissions.add(Unexamined.OBJECTS, "did not look for missing or orphaned objects: " + why));
        this.reader = new SnapshotReader(checker, sources, scope, outcomes, checker.options().quick);
        this.check = new PartitionCheck(
                reader, topics, scope.mode(), why -> omissions.add(Unexamined.WORK_IN_PROGRESS, why));
        this.outcomes = outcomes;
    }

    /** Checks each partition, and passes its findings to the consumer. */
    CheckSummary run(Consumer<List<Finding>> found) {
        return run((partition, rows) -> found.accept(partition.findings()), found);
    }

    /**
     * Checks each partition.
     *
     * @param checked receives each partition's result, with the snapshot that it is based on
     * @param found receives the findings that are only known once all partitions have been checked
     */
    CheckSummary run(BiConsumer<CheckedPartition, PartitionSnapshot> checked, Consumer<List<Finding>> found) {
        forEachPartition(checked);
        unreadableSummaries().forEach(summary -> found.accept(List.of(summary)));
        if (outcomes != null) {
            outcomes.finish().forEach(finding -> found.accept(List.of(finding)));
            outcomes.whyNotExamined().ifPresent(reason -> omissions.add(Unexamined.SIZES, reason));
        }
        reader.whyListingIsIncomplete().ifPresent(reason -> omissions.add(Unexamined.OBJECTS, reason));
        reader.whySizesWereNotCompared().ifPresent(reason -> omissions.add(Unexamined.SIZES, reason));
        return new CheckSummary(partitions, segments, rows, omissions.finish());
    }

    /** Reads each partition, reaches a verdict on it, looks at its outcomes, and passes the result to the consumer. */
    void forEachPartition(BiConsumer<CheckedPartition, PartitionSnapshot> checked) {
        reader.forEach(new TieredOffsetsReader(sources, scope, omissions).read(), first -> {
            Verdict verdict = check.examine(first);
            PartitionSnapshot snapshot = verdict.snapshot();
            List<Finding> findings = new ArrayList<>(verdict.findings());
            if (outcomes != null) {
                findings.addAll(outcomes.observe(verdict));
            }
            keepAccountOf(verdict);
            Set<CheckSummary.Omission> omitted = omissions.inPartition(snapshot, reader.whyListingIsIncomplete());
            checked.accept(
                    new CheckedPartition(
                            snapshot.place(),
                            findings,
                            verdict.givenUp(),
                            omitted,
                            snapshot.rows().newestVersion()),
                    snapshot);
        });
    }

    private void keepAccountOf(Verdict verdict) {
        PartitionSnapshot snapshot = verdict.snapshot();
        if (topics.listed().containsKey(snapshot.key()) || snapshot.hasObjects()) {
            partitions++;
        }
        rows += snapshot.rows().all().size();
        segments += snapshot.rows().live().stream()
                .filter(row -> row.finished() || row.finishedVersion() != 0)
                .count();
        checker.noteGivenUp(snapshot, verdict.givenUp());
        // These findings already cover a damaged summary, so unreadableSummaries() must not report it a second time.
        if (!snapshot.rows().unreadable().isEmpty()
                || verdict.findings().stream().anyMatch(Finding::needsRecovery)) {
            reportedAsDamaged.add(snapshot.key());
        }
    }

    /**
     * Returns a finding for each unreadable entry in the cluster's list of partitions, unless the entry is out of scope
     * or already reported. A finding gets the action that discards the entry only if the operator has selected that
     * partition.
     */
    private List<Finding> unreadableSummaries() {
        List<Finding> findings = new ArrayList<>();
        for (Finding summary : topics.unreadable()) {
            Finding.Place place = summary.place();
            boolean hasKey = place.partition() != null;
            if (!isInScope(place) || (hasKey && reportedAsDamaged.contains(place.key()))) {
                continue;
            }
            if (hasKey && sources.filter().selects(place.key(), topics.name(place.key()))) {
                findings.add(summary.withAction(new Finding.DiscardUnreadable()));
            } else {
                findings.add(summary);
            }
        }
        return findings;
    }

    private boolean isInScope(Finding.Place place) {
        return place.clusterId().equals(sources.clusterId())
                && (place.partition() == null
                        ? scope.required().isEmpty()
                        : scope.partitions().test(place.key()));
    }
}
