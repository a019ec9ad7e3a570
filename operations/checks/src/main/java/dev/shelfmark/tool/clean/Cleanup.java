package dev.shelfmark.tool.clean;

import dev.shelfmark.tool.check.CheckSession;
import dev.shelfmark.tool.check.FindingsTable;
import dev.shelfmark.tool.check.finding.Advice;
import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.finding.CheckSummary.Unexamined;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingCause.Remedy;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.finding.Outcome;
import dev.shelfmark.tool.check.rules.OrphanRules;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.snapshot.CatalogueMode;
import dev.shelfmark.tool.storage.bucket.Bucket;
import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * One run of {@code clean}, which plans or deletes the objects that {@link OrphanRules} considers unneeded. The run
 * stops at any sign that the catalogue is missing rows, because the objects of a lost row look like orphans.
 */
final class Cleanup {

    private static final Set<Remedy> DELETING_REMEDIES = Set.of(Remedy.CLEAN, Remedy.CLEAN_IF_NAMED);
    /** Causes that suggest that the catalogue may be missing rows, in addition to the findings that need a recovery. */
    private static final Set<FindingCause> UNTRUSTED =
            Set.of(FindingCause.FOREIGN_BROKER, FindingCause.PAUSED_BROKER, FindingCause.UNREADABLE_ROW);

    /** Plans or deletes the objects of some findings, and passes each handled finding to {@code handled}. */
    private interface Handler {
        void handle(List<Finding> findings, Consumer<Finding> handled);
    }

    private final CheckSession session;
    private final ConsistencyChecker checker;
    private final CleanScope scope;
    private final Bucket bucket;

    private final LongSummaryStatistics objectSizes = new LongSummaryStatistics();
    private final Set<String> incompletePartitions = new TreeSet<>();
    private long changedSegments;
    private long quarantinedPartitions;
    private long segmentsOutOfScope;

    /** The wanted segments whose findings have no action, which is only ever because they are newer than {@code --age}. */
    private long recentSegments;

    Cleanup(CheckSession session, ConsistencyChecker checker, CleanScope scope) {
        this.session = session;
        this.checker = checker;
        this.scope = scope;
        this.bucket = Objects.requireNonNull(checker.bucketIndex()).bucket();
    }

    /**
     * Writes the plan, and prints the number and size of its objects.
     *
     * @param included the kinds of finding to include in addition to orphans
     */
    ExitCode plan(Set<FindingType> included, ResultFile file) {
        requireTrustedCatalogue(included);
        Predicate<Finding> wanted =
                finding -> finding.cause().remedy() == Remedy.CLEAN || included.contains(finding.kind());
        AtomicBoolean complete = new AtomicBoolean();
        file.write(out -> {
            CheckSummary summary = forEachPartition(wanted, Outcome.PLANNED, new CleanPlan(out)::add);
            requireCompleteCheck(summary);
            complete.set(summary.isComplete() && hasLeftOutNothing());
        });
        session.print("would delete " + total() + " in " + bucket);
        if (recentSegments > 0) {
            session.progress()
                    .next("make a new plan once the objects of " + Formats.count(recentSegments, "segment")
                            + " are older than --age");
        }
        if (objectSizes.getCount() > 0) {
            session.print("the plan is in " + file.file() + "; add --yes to apply it");
        }
        return complete.get() ? ExitCode.OK : ExitCode.REFUSED;
    }

    /** Deletes the objects that are in the approved plan and that the rules still consider unneeded. */
    ExitCode delete(Predicate<Finding> approved, int parallelRequests) {
        requireTrustedCatalogue(Set.of());
        // Check everything before deleting anything, because any partition may reveal that the catalogue is outdated.
        requireCompleteCheck(checker.checkPartitions(findings -> {
            if (!isIncomplete(findings)) {
                requireNoSignOfLostRows(findings);
            }
        }));
        CheckSummary summary;
        try (Workers requests = new Workers(
                parallelRequests, parallelRequests, session.context().stopped())) {
            ObjectDeleter deleter = new ObjectDeleter(session, scope, bucket, requests);
            summary = forEachPartition(approved, Outcome.DELETED, deleter::delete);
        } catch (RuntimeException e) {
            // "At least", because requests that were in flight are not counted.
            session.print("stopped after deleting at least " + total());
            throw e;
        }
        String left = changedSegments > 0
                ? "; " + Formats.count(changedSegments, "segment")
                        + " had changed since the plan was made, so make a new plan"
                : "";
        session.print("deleted " + total() + left);
        return summary.isComplete() && changedSegments == 0 && hasLeftOutNothing() ? ExitCode.OK : ExitCode.REFUSED;
    }

    private CheckSummary forEachPartition(Predicate<Finding> wanted, Outcome outcome, Handler handler) {
        try (FindingsTable table = session.newTable(Advice.WITH_CATALOGUE)) {
            CheckSummary summary = checker.checkPartitions(findings -> {
                if (Finding.hasQuarantine(findings)) {
                    quarantinedPartitions++;
                    return;
                }
                if (isIncomplete(findings)) {
                    Finding.Place place = findings.get(0).place();
                    incompletePartitions.add(place.topic() + "-" + place.partition());
                    return;
                }
                requireNoSignOfLostRows(findings);
                List<Finding> ofObjects = objectsInScope(findings);
                List<Finding> named = ofObjects.stream().filter(wanted).toList();
                List<Finding> chosen = named.stream()
                        .filter(finding -> finding.action() != null)
                        .toList();
                recentSegments += named.size() - chosen.size();
                Set<Finding> handled = handleAndCount(chosen, outcome, handler);
                table.add(ofObjects, finding -> handled.contains(finding) ? outcome : Outcome.LEFT);
            });
            table.complete(List.of(summary));
            printWhatWasLeftOut();
            return summary;
        }
    }

    /**
     * Whether the metadata topic may lack segments of this partition. That spares only the partition itself, because a
     * bridged cluster cannot be repaired, and a lost segment can never pass for a retired one.
     */
    private boolean isIncomplete(List<Finding> ofPartition) {
        return scope instanceof CleanScope.Bridged && ofPartition.stream().anyMatch(Cleanup::isSignOfLostRows);
    }

    private boolean hasLeftOutNothing() {
        return quarantinedPartitions == 0 && incompletePartitions.isEmpty();
    }

    private void printWhatWasLeftOut() {
        Messages messages = session.progress();
        if (quarantinedPartitions > 0) {
            messages.warning("left out " + Formats.count(quarantinedPartitions, "quarantined partition")
                    + "; run 'shelfmark repair' first");
        }
        if (!incompletePartitions.isEmpty()) {
            messages.warning("left out " + Formats.some(incompletePartitions) + ", because Kafka's metadata topic lacks"
                    + " segments that may still be needed. 'shelfmark check' lists them, and says what you can do");
        }
        if (segmentsOutOfScope > 0) {
            messages.note("left out the objects of " + Formats.count(segmentsOutOfScope, "segment")
                    + " without a retired row. 'shelfmark check' lists them, and says what you can do");
        }
    }

    private List<Finding> objectsInScope(List<Finding> ofPartition) {
        List<Finding> ofObjects = ofPartition.stream()
                .filter(finding -> DELETING_REMEDIES.contains(finding.cause().remedy()))
                .toList();
        List<Finding> inScope = scope.select(ofObjects);
        segmentsOutOfScope += ofObjects.size() - inScope.size();
        return inScope;
    }

    private Set<Finding> handleAndCount(List<Finding> chosen, Outcome outcome, Handler handler) {
        Set<Finding> handled = new HashSet<>();
        handler.handle(chosen, finding -> {
            handled.add(finding);
            finding.objects().files().values().forEach(object -> objectSizes.accept(object.size()));
            session.progress().showStatus(() -> outcome.label() + " " + total());
        });
        changedSegments += chosen.size() - handled.size();
        return handled;
    }

    private String total() {
        return Formats.count(objectSizes.getCount(), "object") + " (" + Formats.bytes(objectSizes.getSum()) + ")";
    }

    private void requireTrustedCatalogue(Set<FindingType> included) {
        requireNoSignOfLostRows(checker.clusterFindings());
        ObjectDeleter.requireTrustedClusters(session, scope, included.contains(FindingType.OBJECT_OF_UNKNOWN_TOPIC));
        // This covers other clusters too, because an unreadable summary may hide that a topic belongs to one of them.
        requireNoSignOfLostRows(checker.topics().unreadable());
        session.requireRightBucket(checker, CatalogueMode.IN_USE);
    }

    private static void requireNoSignOfLostRows(List<Finding> findings) {
        if (Finding.hasQuarantine(findings)) {
            // A quarantined partition is skipped anyway, and its loss does not imply that other partitions lack rows.
            return;
        }
        for (Finding finding : findings) {
            if (isSignOfLostRows(finding)) {
                throw finding.toRefusal(
                        "The catalogue may be missing the rows of objects that are still needed, so no object"
                                + " may be deleted. Make sure that the brokers use this catalogue, and run 'shelfmark"
                                + " check' to see the next step");
            }
        }
    }

    private static boolean isSignOfLostRows(Finding finding) {
        return finding.needsRecovery() || UNTRUSTED.contains(finding.cause());
    }

    private static void requireCompleteCheck(CheckSummary summary) {
        if (summary.omitted(Unexamined.COVERAGE)) {
            throw CommandException.refused(String.join("; ", summary.warnings())
                    + ". Some objects may be the last copy of records that the brokers are missing, so nothing"
                    + " is deleted. Run this again when every partition has a leader");
        }
        if (summary.omitted(Unexamined.OBJECTS)) {
            throw CommandException.refused(
                    String.join("; ", summary.warnings()) + ". The check is incomplete, so nothing is deleted");
        }
        if (summary.omitted(Unexamined.SIZES)) {
            throw CommandException.refused(String.join("; ", summary.warnings())
                    + ". An apparent duplicate may be the only complete copy of a segment, so nothing is deleted");
        }
    }
}
