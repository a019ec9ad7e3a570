package dev.shelfmark.tool.repair;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.bucket.Bucket;
import dev.shelfmark.tool.cli.console.Human;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.cluster.Coverage;
import dev.shelfmark.tool.cluster.Refusals;
import dev.shelfmark.tool.cluster.SharedTopics;
import dev.shelfmark.tool.cluster.StateMeaning;
import dev.shelfmark.tool.inspect.PartitionFilter;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.repair.Kind.Remedy;
import dev.shelfmark.tool.repair.Kind.Severity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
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
            "If a run was stopped, run it again. Needs the owner's rights. Exit code 1 if something needs your decision."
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

    private static final Set<Remedy> OF_ROWS = Set.of(Remedy.REPAIR, Remedy.RECOVER, Remedy.RETIRE);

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

    private long mended;
    private long failed;
    private final Set<String> toRetire = new TreeSet<>();
    private final Set<Kind> losses = EnumSet.noneOf(Kind.class);
    private boolean lostRowsStay;

    @Override
    protected CatalogueListing openListing() {
        return target().recordingStore().listing();
    }

    @Override
    void validate() {
        if (rewrite && !bucketOptions.given()) {
            throw ToolFailure.usage("--rewrite needs --bucket");
        }
        compare |= rewrite;
        if (unknownTopics && brokerOptions.connection().isPresent()) {
            throw ToolFailure.usage("the brokers know their topics: leave out --unknown-topics");
        }
    }

    @Override
    boolean allTopicsAreOurs() {
        return unknownTopics;
    }

    @Override
    int run(List<Survey> surveys, @Nullable Bucket bucket) {
        Survey survey = single(surveys);
        List<Finding> ofCluster = survey.ofCluster();
        requireRepairable(survey, ofCluster);
        Optional<Finding> closed = reasonToRecover(ofCluster);
        Optional<Finding> reason = closed.or(() -> reasonToRecover(survey));
        requireRightBucket(survey, bucket, reason.isPresent());
        if (reason.isEmpty()) {
            mend(survey, bucket, false, () -> requireReady(survey));
            return (failed == 0 && toRetire.isEmpty() ? ExitCode.OK : ExitCode.REFUSED).code();
        }
        // Without brokers it could not open what it has closed.
        boolean mayClose = survey.sources().brokers() != null || unknownTopics;
        if ((bucket == null && !noBucketCheck) || (!mayClose && survey.state() != ClusterState.RESTORING)) {
            throw refusal(
                    reason.get(),
                    "A recovery needs --bootstrap-server and --bucket (docs/restore.md). Nothing was changed");
        }
        if (yes && closed.isEmpty()) {
            requireThatItWouldOpen(survey, reason.get());
        }
        // What has closed the catalogue before may concern any topic.
        recover(survey, bucket, narrowed() && closed.isPresent());
        return ExitCode.OK.code();
    }

    private void requireRepairable(Survey survey, List<Finding> ofCluster) {
        String clusterId = survey.sources().clusterId();
        if (loseHistoryOf != null && !loseHistoryOf.equals(clusterId)) {
            throw ToolFailure.usage("--yes-lose-history-of: the cluster is " + clusterId + ", not " + loseHistoryOf);
        }
        // The state of a catalogue that brokers refuse may be that of a backup.
        if (survey.state() != ClusterState.RESTORING
                && Refusals.ofCatalogue(survey.sources().administration(), clusterId)
                        .isEmpty()) {
            requireReady(survey);
        }
        for (Finding finding : ofCluster) {
            if (finding.kind() == Kind.FOREIGN_BROKER) {
                throw refusal(finding, finding.kind().advice() + " Nothing was changed");
            }
        }
    }

    private static void requireReady(Survey survey) {
        ClusterState state = survey.state();
        if (state != ClusterState.READY) {
            throw ToolFailure.refused("cluster " + survey.sources().clusterId() + " is " + StateMeaning.name(state)
                    + ", so its rows are not changed; 'shelfmark state' names the next step");
        }
    }

    private Optional<Finding> reasonToRecover(List<Finding> findings) {
        return findings.stream()
                .filter(finding -> finding.kind().remedy() == Remedy.RECOVER || rewrites(finding))
                .findFirst();
    }

    private boolean rewrites(Finding finding) {
        return rewrite && finding.kind().remedy() == Remedy.REWRITE && finding.action() != null;
    }

    /** Looks at everything first: a catalogue that has lost something must not be changed while brokers use it. */
    private Optional<Finding> reasonToRecover(Survey survey) {
        List<Finding> reasons = new ArrayList<>();
        survey.run(false, findings -> {
            reasonToRecover(findings).ifPresent(reasons::add);
            noteLosses(findings, true);
        });
        return reasons.stream().findFirst();
    }

    /** Brokers use the catalogue, and one partition must not cost them all the others without a warning. */
    private void requireThatItWouldOpen(Survey survey, Finding reason) {
        Brokers brokers = survey.sources().brokers();
        if (brokers == null) {
            return;
        }
        if (narrowed()
                && Coverage.gaps(brokers, target().recordingStore()).stream()
                        .map(Coverage.Gap::partition)
                        .anyMatch(other ->
                                !filter().passes(KafkaMapping.key(brokers.clusterId(), other), other.topic()))) {
            losses.add(Kind.GAP);
        }
        obstacle(survey).ifPresent(why -> {
            throw refusal(
                    reason,
                    "To mend it the catalogue must be closed, and it would stay closed: " + why
                            + ". Nothing was changed; to close it all the same, follow docs/restore.md");
        });
    }

    private void recover(Survey survey, @Nullable Bucket bucket, boolean partial) {
        Brokers brokers = survey.sources().brokers();
        if (brokers != null) {
            SharedTopics.requireNone(
                    survey.sources().listing(),
                    survey.sources().clusterId(),
                    brokers.topics().keySet());
        }
        if (!yes) {
            mend(survey, bucket, true, () -> {});
            err().println("with --yes the catalogue is closed meanwhile: brokers neither upload nor read tiered data");
            requireComplete(survey, partial);
            return;
        }
        try (Recovery recovery = Recovery.begin(
                survey.sources().administration(),
                survey.sources().clusterId(),
                context().clock(),
                context().user(),
                Recovery.RENEWAL)) {
            progress().line("the catalogue of cluster " + survey.sources().clusterId() + " is closed");
            if (brokers != null && !recovery.awaitBrokers(brokers, wait)) {
                if (brokers.metadataTopic().isPresent()) {
                    throw staysClosed(
                            "not every broker uses this database, and some may still write to Kafka's metadata topic."
                                    + " Restart them with the plugin. If the cluster was never migrated, set it to importing and run 'shelfmark migrate'");
                }
                progress()
                        .line("warning: not every broker has shown that it uses this database. If one refuses the"
                                + " catalogue later, run this again");
            }
            if (rewrite) {
                retireWrongRows(survey, new Mender(target().recordingStore(), recovery::check));
            }
            mend(survey, bucket, true, recovery::check);
            requireComplete(survey, partial);
            if (brokers == null) {
                recovery.endClosed();
                err().println("the catalogue stays closed, because no broker was asked; see docs/restore.md");
            } else {
                open(recovery, brokers);
            }
        }
    }

    /** The next pass brings them back from their objects, or reports what is left. */
    private void retireWrongRows(Survey survey, Mender mender) {
        survey.run(true, findings -> {
            List<Finding> wrong = findings.stream()
                    .filter(finding -> rewrites(finding) || finding.action() instanceof Finding.PutHead)
                    .toList();
            if (wrong.stream().anyMatch(this::rewrites)) {
                mender.mend(wrong.get(0).place(), wrong);
            }
        });
    }

    private void open(Recovery recovery, Brokers brokers) {
        // The findings say what should be there now. This asks the store as a broker would.
        CatalogueStore store = target().recordingStore();
        List<Coverage.Gap> gaps = loseHistoryOf == null ? Coverage.gaps(brokers, store) : List.of();
        if (!gaps.isEmpty()) {
            throw staysClosed("it has no segment for " + Coverage.describe(gaps) + "; run this again for all topics");
        }
        recovery.open();
        err().println("cluster " + brokers.clusterId() + " is ready: brokers use the catalogue within seconds");
        if (brokers.metadataTopic().isPresent()) {
            err().println("next: 'shelfmark migrate' makes sure that no broker can return to Kafka's metadata topic");
        }
    }

    private void requireComplete(Survey survey, boolean partial) {
        if (partial) {
            throw staysClosed("only " + filter() + " was looked at; run this again for all topics");
        }
        Optional<String> obstacle = obstacle(survey);
        if (obstacle.isPresent()) {
            throw staysClosed(obstacle.get());
        } else if (loseHistoryOf == null && failed > 0) {
            throw staysClosed(Human.count(failed) + " changes did not apply; run this again" + accept(survey));
        }
    }

    /** Says why the catalogue must not open after the last pass. */
    private Optional<String> obstacle(Survey survey) {
        String doubts = String.join("; ", survey.doubts());
        if (lostRowsStay) {
            return Optional.of(
                    "consumers would get stuck at rows that they cannot read; restore what is missing, or add --retire");
        } else if (survey.skippedSome()) {
            return Optional.of(doubts);
        } else if (loseHistoryOf != null) {
            return Optional.empty();
        } else if (!survey.sawAllGaps()) {
            return Optional.of(doubts + accept(survey));
        }
        return losses.isEmpty()
                ? Optional.empty()
                : Optional.of("records cannot be read: 'shelfmark check' shows " + losses
                        + ". Make sure that --bucket names the brokers' own bucket, and no copy of it"
                        + accept(survey));
    }

    private static String accept(Survey survey) {
        return ". To give up what is missing for good, add --yes-lose-history-of "
                + survey.sources().clusterId();
    }

    private ToolFailure staysClosed(String why) {
        return ToolFailure.refused("the catalogue " + (yes ? "stays" : "would stay") + " closed: " + why);
    }

    /** @param permission throws if rows may no longer be changed */
    private void mend(Survey survey, @Nullable Bucket bucket, boolean closed, Runnable permission) {
        toRetire.clear();
        losses.clear();
        lostRowsStay = false;
        FindingsTable table = table();
        CatalogueStore store = target().recordingStore();
        try (table) {
            Mender mender = new Mender(store, permission);
            survey.run(closed, findings -> mendPartition(findings, closed, mender, table));
            table.complete();
        }
        warnOfDoubts(survey);
        if (bucket != null && table.counts().containsKey(Kind.MISSING_ROW)) {
            bucket.customMetadataWarning().ifPresent(warning -> err().println("warning: " + warning));
        }
        if (!toRetire.isEmpty()) {
            err().println("to give up the rows that need it, add --retire " + String.join(",", toRetire));
        }
        err().println((yes ? "mended " : "would mend ")
                + Human.count(mended)
                + (failed > 0
                        ? "; " + Human.count(failed) + " had changed meanwhile, or exceed the store's limits"
                        : "")
                + (yes ? "" : "; nothing was changed without --yes"));
    }

    private void mendPartition(List<Finding> findings, boolean closed, Mender mender, FindingsTable table) {
        // The store changes nothing in a partition that it cannot read.
        boolean readable = findings.stream().noneMatch(finding -> finding.kind() == Kind.UNREADABLE_ROW);
        Predicate<Finding> mendable = finding -> readable
                && finding.action() != null
                && OF_ROWS.contains(finding.kind().remedy())
                && (closed || finding.kind().remedy() != Remedy.RECOVER)
                && !needsNaming(finding);
        Predicate<Finding> chosen = mendable.or(finding -> !yes && rewrites(finding));
        List<Finding> planned = findings.stream().filter(chosen).toList();
        Set<Finding> refused =
                yes && !planned.isEmpty() ? mender.mend(planned.get(0).place(), planned) : Set.of();
        mended += planned.size() - refused.size();
        failed += refused.size();
        noteLosses(findings, !yes);
        table.add(findings, finding -> {
            if (!chosen.test(finding)) {
                return needsNaming(finding) ? "needs --retire" : "left";
            }
            return refused.contains(finding) ? "not applied" : yes ? "mended" : "would mend";
        });
    }

    /** @param preview whether unreadable rows are yet to be written anew, so that their gaps mean nothing */
    private void noteLosses(List<Finding> findings, boolean preview) {
        if (preview
                && findings.stream().anyMatch(finding -> finding.kind() == Kind.UNREADABLE_ROW && rewrites(finding))) {
            return;
        }
        for (Finding finding : findings) {
            boolean loss = finding.kind().severity() == Severity.LOSS;
            if (needsNaming(finding)) {
                toRetire.add(finding.place().topic());
                lostRowsStay |= loss;
            } else if (loss && finding.kind().remedy() != Remedy.RETIRE) {
                losses.add(finding.kind());
            }
        }
    }

    private boolean needsNaming(Finding finding) {
        Finding.Place place = finding.place();
        return finding.kind().remedy() == Remedy.RETIRE
                && retire.stream()
                        .noneMatch(
                                topic -> new PartitionFilter(null, topic, Set.of()).passes(place.key(), place.topic()));
    }
}
