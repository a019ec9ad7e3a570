package dev.shelfmark.tool.repair;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.bucket.Bucket;
import dev.shelfmark.tool.cli.PartitionFilter;
import dev.shelfmark.tool.cli.Workers;
import dev.shelfmark.tool.cli.console.Formats;
import dev.shelfmark.tool.cli.failure.CommandException;
import dev.shelfmark.tool.cluster.Coverage;
import dev.shelfmark.tool.cluster.Refusals;
import dev.shelfmark.tool.cluster.SharedTopics;
import dev.shelfmark.tool.cluster.StateMeaning;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.repair.FindingType.Remedy;
import dev.shelfmark.tool.repair.FindingType.Severity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code shelfmark repair}: mends rows, and recovers a catalogue that is lost or older than the bucket. */
@Command(
        name = "repair",
        description = {
            "Mends the rows that 'check' finds wrong. Without --yes it shows what it would do. It deletes no object.",
            "If the catalogue is lost, older than the bucket, or refused by brokers, it closes the catalogue, adds what is"
                    + " missing, proves that the brokers' logs are covered, and opens it. That needs --bootstrap-server"
                    + " and --bucket; see docs/restore.md.",
            "If a run was stopped, run it again. Needs the owner's rights. Exit code 1 if something needs your decision,"
                    + " or if records still cannot be read."
        },
        footer = {
            "",
            "Example: show, then do",
            "  shelfmark repair --config owner.properties \\",
            "      --bootstrap-server broker:9092 --bucket s3://tiered",
            "  shelfmark repair --config owner.properties \\",
            "      --bootstrap-server broker:9092 --bucket s3://tiered --yes"
        })
public final class RepairCommand extends SurveyCommand {

    /** How many partitions are written while the next one is read. */
    private static final int WRITERS = 4;

    /** A partition with more findings is written before the next one is read, to limit the memory. */
    private static final int MOST_WAITING = 10_000;

    @Option(names = "--yes", description = "Do it.")
    private boolean yes;

    @Option(
            names = "--retire",
            paramLabel = "TOPIC",
            split = ",",
            description =
                    "Give up finished rows of these topics (names, patterns or ids) if their objects are lost, their"
                            + " topic is deleted, or the log does not have them. Kafka may then move the log start for good.")
    private List<String> retire = new ArrayList<>();

    @Option(
            names = "--rewrite",
            description =
                    "Write rows anew from their objects if they cannot be read, or contradict them. Implies --compare.")
    private boolean rewrite;

    @Option(
            names = "--yes-lose-history-of",
            paramLabel = "CLUSTER",
            description =
                    "Open the catalogue although records are missing. Confirm by the cluster's id that they are lost.")
    private @Nullable String loseHistoryOf;

    @Option(
            names = "--no-bucket-check",
            description = "Recover without --bucket: you confirm that the bucket has nothing that the catalogue lacks.")
    private boolean noBucketCheck;

    @Option(
            names = "--unknown-topics",
            description = "With --cluster and without brokers: take every topic in the bucket as this cluster's. The"
                    + " catalogue stays closed.")
    private boolean unknownTopics;

    @Option(
            names = "--wait",
            paramLabel = "TIME",
            defaultValue = "30s",
            description =
                    "How long to wait for the brokers to see that the catalogue is closed. The default is ${DEFAULT-VALUE}.")
    private Duration wait = Duration.ofSeconds(30);

    private String clusterId = "";
    private long mended;
    private long failed;
    private final Set<String> toRetire = new TreeSet<>();
    private final Set<FindingType> losses = EnumSet.noneOf(FindingType.class);
    private @Nullable Finding reasonToRecover;

    @Override
    void validate() {
        if (rewrite && !bucketOptions.given()) {
            throw CommandException.usage("--rewrite needs --bucket");
        }
        compare |= rewrite;
        options.allTopicsAreOurs = unknownTopics;
        if (unknownTopics && brokerOptions.connection().isPresent()) {
            throw CommandException.usage("the brokers know their topics: leave out --unknown-topics");
        }
    }

    @Override
    boolean run(List<ConsistencyChecker> checkers, @Nullable Bucket bucket) {
        ConsistencyChecker checker = single(checkers);
        clusterId = checker.sources().clusterId();
        List<Finding> clusterFindings = checker.clusterFindings();
        requireRepairable(checker, clusterFindings);
        note(clusterFindings, true);
        boolean inUse = reasonToRecover == null;
        // Looks at everything first: a catalogue that has lost something must not be changed while brokers use it.
        ConsistencyChecker.Run preview = inUse ? checker.run(false, findings -> note(findings, true)) : null;
        Finding reason = reasonToRecover;
        requireRightBucket(checker, bucket, reason != null);
        if (reason == null) {
            apply(checker, bucket, false, () -> requireReady(checker));
            return failed == 0 && toRetire.isEmpty() && (losses.isEmpty() || loseHistoryOf != null);
        }
        // Without brokers it could not open what it has closed.
        Brokers brokers = checker.sources().brokers();
        boolean mayClose = brokers != null || unknownTopics || checker.state() == ClusterState.RESTORING;
        if (!mayClose || (bucket == null && !noBucketCheck)) {
            throw refusal(
                    reason, "A recovery needs --bootstrap-server and --bucket (docs/restore.md). Nothing was changed");
        }
        if (brokers != null) {
            SharedTopics.requireNone(
                    checker.sources().listing(), clusterId, brokers.topics().keySet());
            if (yes && preview != null) {
                requireThatItWouldOpen(preview, brokers, reason);
            }
        }
        if (yes) {
            recover(checker, bucket, inUse);
        } else {
            ConsistencyChecker.Run run = apply(checker, bucket, true, () -> {});
            err().println("with --yes the catalogue is closed meanwhile: brokers neither upload nor read tiered data");
            requireComplete(run, inUse);
        }
        return true;
    }

    private void requireRepairable(ConsistencyChecker checker, List<Finding> clusterFindings) {
        if (loseHistoryOf != null && !loseHistoryOf.equals(clusterId)) {
            throw CommandException.usage(
                    "--yes-lose-history-of: the cluster is " + clusterId + ", not " + loseHistoryOf);
        }
        // The state of a catalogue that brokers refuse may be that of a backup.
        if (checker.state() != ClusterState.RESTORING
                && Refusals.ofCatalogue(checker.sources().administration(), clusterId)
                        .isEmpty()) {
            requireReady(checker);
        }
        for (Finding finding : clusterFindings) {
            if (finding.kind() == FindingType.FOREIGN_BROKER) {
                throw refusal(finding, finding.kind().advice() + " Nothing was changed");
            }
        }
    }

    private void requireReady(ConsistencyChecker checker) {
        ClusterState state = checker.state();
        if (state != ClusterState.READY) {
            throw CommandException.refused("cluster " + clusterId + " is " + StateMeaning.name(state)
                    + ", so its rows are not changed; 'shelfmark state' names the next step");
        }
    }

    /** Brokers use the catalogue, and one partition must not cost them all the others without a warning. */
    private void requireThatItWouldOpen(ConsistencyChecker.Run preview, Brokers brokers, Finding reason) {
        if (narrowed()
                && Coverage.gaps(brokers, target().store()).stream()
                        .map(Coverage.Gap::partition)
                        .anyMatch(other -> !filter().passes(KafkaMapping.key(clusterId, other), other.topic()))) {
            losses.add(FindingType.GAP);
        }
        String why = obstacle(preview);
        if (why != null) {
            throw refusal(
                    reason,
                    "To mend it the catalogue must be closed, and it would stay closed: " + why
                            + ". Nothing was changed; to close it all the same, follow docs/restore.md");
        }
    }

    /** Closes the catalogue, mends it, proves that it covers the logs, and opens it. */
    private void recover(ConsistencyChecker checker, @Nullable Bucket bucket, boolean wasInUse) {
        Brokers brokers = checker.sources().brokers();
        try (Recovery recovery = new Recovery(
                target().administration(),
                target().clusters(),
                clusterId,
                () -> target().clusters()
                        .claim(clusterId, ClusterState.RESTORING, progress()::line, context()::requireRunning),
                Recovery.RENEWAL)) {
            progress().line("the catalogue of cluster " + clusterId + " is closed");
            if (brokers != null && !recovery.awaitBrokers(brokers.registeredBrokers(), wait)) {
                if (brokers.metadataTopic().isPresent()) {
                    throw staysClosed(
                            "not every broker uses this database, and some may still write to Kafka's metadata topic."
                                    + " Restart them with the plugin. If the cluster was never migrated, set it to importing and run 'shelfmark migrate'");
                }
                err().println("warning: not every broker has shown that it uses this database. If one refuses the"
                        + " catalogue later, run this again");
            }
            RepairExecutor executor = new RepairExecutor(target().store(), recovery::check);
            if (rewrite && removeWrongRows(checker, executor)) {
                // The store changes nothing else in a partition as long as it cannot read it.
                removeWrongRows(checker, executor);
            }
            requireComplete(apply(checker, bucket, true, recovery::check), wasInUse);
            if (brokers == null) {
                recovery.markReconciled();
                err().println("the catalogue stays closed, because no broker was asked; see docs/restore.md");
                return;
            }
            // The findings say what should be there now. This asks the store as a broker would.
            List<Coverage.Gap> gaps = loseHistoryOf == null ? Coverage.gaps(brokers, target().store()) : List.of();
            if (!gaps.isEmpty()) {
                throw staysClosed(
                        "it has no segment for " + Coverage.describe(gaps) + "; run this again for all topics");
            }
            recovery.open();
            err().println("cluster " + clusterId + " is ready: brokers use the catalogue within seconds");
            if (brokers.metadataTopic().isPresent()) {
                err().println(
                                "next: 'shelfmark migrate' makes sure that no broker can return to Kafka's metadata topic");
            }
        }
    }

    /** The next pass brings them back from their objects, or reports what is left. Returns whether any was unreadable. */
    private boolean removeWrongRows(ConsistencyChecker checker, RepairExecutor executor) {
        long before = mended;
        checker.run(true, findings -> {
            List<Finding> wrong = findings.stream().filter(this::rewrites).toList();
            if (!wrong.isEmpty() && wrong.get(0).kind() == FindingType.UNREADABLE_ROW) {
                // One action covers the partition.
                executor.apply(wrong.subList(0, 1));
                mended++;
            } else if (!wrong.isEmpty()) {
                executor.apply(findings.stream()
                        .filter(finding -> rewrites(finding) || finding.action() instanceof Finding.PutHead)
                        .toList());
            }
        });
        checker.reloadTopics();
        return mended > before;
    }

    private void requireComplete(ConsistencyChecker.Run run, boolean wasInUse) {
        // What has closed the catalogue before may concern any topic.
        String why = narrowed() && !wasInUse
                ? "only " + filter() + " was looked at; run this again for all topics"
                : obstacle(run);
        if (why != null) {
            throw staysClosed(why);
        }
    }

    /** Says why the catalogue must not open after a pass; null if it may. */
    private @Nullable String obstacle(ConsistencyChecker.Run run) {
        String doubts = String.join("; ", run.doubts());
        String accept = ". To give up what is missing for good, add --yes-lose-history-of " + clusterId;
        if (losses.stream().anyMatch(kind -> kind.remedy() == Remedy.RETIRE)) {
            return "consumers would get stuck at rows that they cannot read; restore what is missing, or add --retire";
        } else if (run.skippedSome) {
            return doubts;
        } else if (loseHistoryOf != null) {
            return null;
        } else if (!run.sawAllGaps) {
            return doubts + accept;
        } else if (!losses.isEmpty()) {
            return "records cannot be read: 'shelfmark check' shows " + losses
                    + ". Make sure that --bucket names the brokers' own bucket, and no copy of it" + accept;
        }
        return failed > 0 ? "not all changes applied; run this again" + accept : null;
    }

    private CommandException staysClosed(String why) {
        return CommandException.refused("the catalogue " + (yes ? "stays" : "would stay") + " closed: " + why);
    }

    /** @param permission throws if rows may no longer be changed */
    private ConsistencyChecker.Run apply(
            ConsistencyChecker checker, @Nullable Bucket bucket, boolean closed, Runnable permission) {
        toRetire.clear();
        losses.clear();
        RepairExecutor executor = new RepairExecutor(target().store(), permission);
        FindingsTable table = table();
        ConsistencyChecker.Run run;
        try (table;
                Workers writers = new Workers(WRITERS, WRITERS, context().stopped())) {
            run = checker.run(closed, findings -> {
                note(findings, !yes);
                Predicate<Finding> chosen = chosen(findings, closed);
                List<Finding> planned = findings.stream().filter(chosen).toList();
                writers.start(() -> yes ? executor.apply(planned) : Set.<Finding>of(), refused -> {
                    mended += planned.size() - refused.size();
                    failed += refused.size();
                    table.add(findings, finding -> refused.contains(finding) ? "not applied" : result(finding, chosen));
                });
                if (findings.size() > MOST_WAITING) {
                    writers.finish();
                }
            });
            writers.finish();
            table.complete(List.of(run));
        }
        if (bucket != null && table.counts().containsKey(FindingType.MISSING_ROW)) {
            bucket.customMetadataWarning().ifPresent(warning -> err().println("warning: " + warning));
        }
        if (!toRetire.isEmpty()) {
            err().println("to give up the rows that need it, add --retire " + String.join(",", toRetire));
        }
        err().println((yes ? "mended " : "would mend ")
                + Formats.count(mended)
                + (failed > 0
                        ? "; " + Formats.count(failed) + " had changed meanwhile, or exceed the store's limits"
                        : "")
                + (yes ? "" : "; nothing was changed without --yes"));
        return run;
    }

    /** Decides which of a partition's findings are mended. */
    private Predicate<Finding> chosen(List<Finding> findings, boolean closed) {
        // The store changes nothing in a partition that it cannot read.
        boolean readable = findings.stream().noneMatch(finding -> finding.kind() == FindingType.UNREADABLE_ROW);
        return finding -> finding.action() != null
                && switch (finding.kind().remedy()) {
                    case REPAIR -> readable;
                    case RECOVER -> readable && closed;
                    case RETIRE -> readable && !needsNaming(finding);
                    // With --yes, removeWrongRows has dealt with it.
                    case REWRITE -> rewrite && !yes;
                    case CLEAN, CLEAN_IF_NAMED, BY_HAND -> false;
                };
    }

    private String result(Finding finding, Predicate<Finding> chosen) {
        if (chosen.test(finding)) {
            return yes ? FindingsTable.MENDED : "would mend";
        }
        return needsNaming(finding) ? "needs --retire" : "left";
    }

    /** @param preview whether unreadable rows are yet to be written anew, so that their gaps mean nothing */
    private void note(List<Finding> findings, boolean preview) {
        for (Finding finding : findings) {
            FindingType kind = finding.kind();
            if (reasonToRecover == null && (finding.needsRecovery() || rewrites(finding))) {
                reasonToRecover = finding;
            }
            if (preview && kind == FindingType.UNREADABLE_ROW && rewrites(finding)) {
                return;
            }
            if (needsNaming(finding)) {
                toRetire.add(finding.place().topic());
            }
            if (kind.severity() == Severity.LOSS && (kind.remedy() != Remedy.RETIRE || needsNaming(finding))) {
                losses.add(kind);
            }
        }
    }

    private boolean rewrites(Finding finding) {
        return rewrite && finding.kind().remedy() == Remedy.REWRITE && finding.action() != null;
    }

    private boolean needsNaming(Finding finding) {
        Finding.Place place = finding.place();
        return finding.kind().remedy() == Remedy.RETIRE
                && retire.stream()
                        .map(topic -> new PartitionFilter(null, topic, Set.of()))
                        .noneMatch(named -> named.passes(place.key(), place.topic()));
    }
}
