package dev.shelfmark.tool.repair;

import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.check.CheckSession;
import dev.shelfmark.tool.check.SessionOptions;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.run.BucketIndex;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.support.cli.Confirmation;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.cluster.ClusterIdentity;
import dev.shelfmark.tool.support.cluster.ClusterRecords;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.groups.SkipOption;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.log.EarlierLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark repair}: repairs rows, and recovers a catalogue that is lost or older than the bucket. */
@Command(
        name = "repair",
        description = {
            "Repairs the problems that 'check' finds in the catalogue. Without --yes, it only shows"
                    + " what it would do. It also removes the partition summaries that deleted topics leave"
                    + " behind, and writes a missing cutover marker. It never deletes objects, and it ends a finished"
                    + " row only with --retire or --rewrite.",
            "If a partition is quarantined or has lost rows, the command adds the missing rows from"
                    + " the bucket, verifies that they cover the leader's log, and ends the quarantine. Other"
                    + " partitions keep working in the meantime. If the whole catalogue is lost or the brokers"
                    + " refuse it, tiered storage is paused until the recovery is complete"
                    + " (docs/guides/recovery.md). In both cases, the command needs the brokers and the bucket.",
            "Needs the owner's privileges. If the command is interrupted, run it again. The exit"
                    + " code is 1 if something needs your decision, if records that you have not given up cannot be read, or if"
                    + " something could not be examined."
        },
        footer = {
            "",
            "Example: preview the repair of a quarantined partition, then apply it",
            "  shelfmark repair",
            "  shelfmark repair --yes"
        })
public final class RepairCommand extends ToolCommand {

    @Mixin
    private final SessionOptions options = new SessionOptions();

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Mixin
    private final SkipOption skipping = new SkipOption();

    @Option(
            names = "--retire",
            paramLabel = "TOPIC",
            split = ",",
            description = "Retire the finished rows of these topics (names, patterns or ids) if their objects are"
                    + " lost, their topic is deleted or no longer tiered, or their records are not in the log."
                    + " An earlier log stays unless you add --include EARLIER_LOG."
                    + " Also records the topics' gaps as given up, so that they no longer count as a loss."
                    + " For a lost segment, the command first asks the leader, and protects the consumer groups"
                    + " unless the brokers take them past the gap. Kafka may then move the log start offset permanently, so first "
                    + ClusterIdentity.CHECK_FIRST + ".")
    private List<String> retire = new ArrayList<>();

    @Option(
            names = "--include",
            paramLabel = "KIND",
            split = ",",
            description = "With EARLIER_LOG, which is the only kind that needs this option, --retire also gives up the"
                    + " earlier logs of its topics. First bring back the records that you need (" + EarlierLog.GUIDE
                    + ").")
    private Set<FindingType> include = EnumSet.noneOf(FindingType.class);

    @Option(
            names = "--rewrite",
            description = "Rewrite a row from its segment's objects if the row is unreadable or contradicts them."
                    + " Implies --compare.")
    private boolean rewrite;

    @Option(
            names = "--accept-data-loss",
            paramLabel = "CLUSTER",
            description = "Resume tiered storage even though records are missing. Give the cluster's id to confirm"
                    + " that you accept their loss. The consumer groups are protected as with --retire.")
    private @Nullable String acceptDataLoss;

    @Option(
            names = "--no-bucket-check",
            description = "Recover without listing the bucket. You confirm that every segment in the bucket is"
                    + " already in the catalogue.")
    private boolean noBucketCheck;

    @Option(
            names = "--unknown-topics",
            description = "Assume that every topic in the bucket belongs to this cluster. Use this with --cluster"
                    + " and --bucket when there are no brokers. Tiered storage remains paused afterwards.")
    private boolean unknownTopics;

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            defaultValue = "30s",
            description =
                    "How long to wait for the brokers to acknowledge the repair lock. The default is ${DEFAULT-VALUE}.")
    private Duration wait = Duration.ofSeconds(30);

    @Override
    protected void run() {
        validate();
        BucketIndex.Depth depth = rewrite ? BucketIndex.Depth.EVERY_SEGMENT : options.depth();
        try (CheckSession session = new CheckSession(options, target(), context(), out(), progress())) {
            Optional<String> whyCopyMayGoUnnoticed = requireNoSecondCluster(session.brokers());
            ConsistencyChecker checker = session.connectForChanges();
            target().clusters().find(checker.clusterId()).ifPresent(ClusterRecords::requireNoUnfinishedRestore);
            RepairPolicy policy = policy(checker.clusterId());
            BrokerWait brokerWait = new BrokerWait(wait, context()::requireRunning);
            awaitIdentityOfRefusingProcess(session, checker, brokerWait);
            session.listBucket(checker, depth);
            warnIfObjectsMayBeForeign(session, checker);
            LostOffsets lostOffsets = new LostOffsets(session, checker, policy, skipping);
            Repair repair =
                    new RepairPlanner(session, checker, policy, lostOffsets, brokerWait, unknownTopics).choose();
            // This comes after the refusals that have proof of a copy, because it offers a way on.
            whyCopyMayGoUnnoticed.filter(why -> !session.trustsBucket()).ifPresent(why -> {
                throw CommandException.refused("nothing was changed, because " + why)
                        .withSteps(List.of("If you cannot remove the cause, " + ClusterIdentity.CHECK_FIRST
                                + ", and add --trust-bucket."));
            });
            lostOffsets.examine(repair.scopes());
            exitWith((confirmation.isGiven() ? apply(repair, lostOffsets) : preview(repair, lostOffsets)).code());
            MarkerRepair marker = new MarkerRepair(session, checker, brokerWait);
            boolean hasExaminedMarker = confirmation.isGiven() ? marker.apply() : marker.preview();
            if (!hasExaminedMarker) {
                exitWith(ExitCode.REFUSED.code());
            }
        }
    }

    private static ExitCode preview(Repair repair, LostOffsets lostOffsets) {
        ExitCode exitCode = repair.preview();
        lostOffsets.preview();
        return exitCode;
    }

    private static ExitCode apply(Repair repair, LostOffsets lostOffsets) {
        lostOffsets.beforeRepair();
        ExitCode exitCode = repair.apply();
        return lostOffsets.afterRepair() ? exitCode : ExitCode.REFUSED;
    }

    /**
     * A copy's topics and logs differ from the original's, whose rows would therefore look dead. A plain repair may be
     * urgent and ends no finished row, so it goes ahead even if somebody has forgotten a copy.
     *
     * @return why a copy cannot be ruled out
     */
    private Optional<String> requireNoSecondCluster(@Nullable Brokers brokers) {
        if (brokers == null || retire.isEmpty()) {
            return Optional.empty();
        }
        ClusterIdentity identity = new ClusterIdentity(target().store(), brokers);
        identity.requireNoSecondCluster(context().now());
        return identity.whyCopyMayGoUnnoticed(context().now());
    }

    /**
     * Waits to find out whether the process that refuses the catalogue really is one of the brokers. It could be a
     * process outside the cluster that uses a broker's id, in which case the real broker's next poll will reveal it.
     */
    private static void awaitIdentityOfRefusingProcess(
            CheckSession session, ConsistencyChecker checker, BrokerWait brokerWait) {
        if (checker.state() == ClusterState.READY && checker.refusals().mayBeFromUnregisteredProcess()) {
            session.print("waiting to see whether the process that refuses the catalogue is one of the brokers");
            boolean unused = brokerWait.until(() -> !checker.refusals().mayBeFromUnregisteredProcess());
        }
    }

    /**
     * Warns if the bucket's objects may belong to another cluster. A copy of a cluster has the same ids as the
     * original, so nothing in the bucket tells the two apart.
     */
    private static void warnIfObjectsMayBeForeign(CheckSession session, ConsistencyChecker checker) {
        BucketIndex index = checker.bucketIndex();
        if (index != null
                && !index.partitions().isEmpty()
                && checker.topics().listed().isEmpty()) {
            session.progress()
                    .warning("the catalogue has no rows of cluster "
                            + checker.clusterId() + ", so the command cannot tell who owns the objects in "
                            + index.bucket()
                            + ". If this cluster is a clone of one that is still running, they belong to the original,"
                            + " and this cluster's retention and topic deletions would delete them. A clone needs a"
                            + " bucket or prefix of its own: see docs/guides/clones.md#clone-a-cluster");
        }
    }

    private void validateInclude() {
        if (include.stream().anyMatch(kind -> kind != FindingType.EARLIER_LOG)) {
            throw CommandException.usage("--include takes only EARLIER_LOG; see 'shelfmark repair --help'");
        }
        if (!include.isEmpty() && retire.isEmpty()) {
            throw CommandException.usage("--include needs --retire TOPIC, which says whose earlier log to give up");
        }
    }

    private void validate() {
        validateInclude();
        // These options vouch for what is on the command line, so the configuration file must not add brokers or a
        // bucket.
        if (unknownTopics) {
            options.brokers.ignoreFile();
            options.claimUnknownTopics();
        }
        if (unknownTopics || noBucketCheck) {
            options.bucket.ignoreFile();
        }
        options.validate();
        options.requireBucketOfTheseBrokers();
        if (rewrite && !options.bucket.given()) {
            throw CommandException.usage("--rewrite needs --bucket");
        }
        if ((acceptDataLoss != null || unknownTopics) && options.bucket.hasInventory()) {
            throw CommandException.usage(
                    "an inventory lacks the newest segments, whose records would be given up, so leave out --inventory");
        }
        if (unknownTopics && options.brokers.connection().isPresent()) {
            throw CommandException.usage("--unknown-topics is only for a recovery without brokers, so leave it out");
        }
    }

    private RepairPolicy policy(String clusterId) {
        if (acceptDataLoss != null && !acceptDataLoss.equals(clusterId)) {
            throw CommandException.usage("--accept-data-loss: the cluster is " + clusterId + ", not " + acceptDataLoss);
        }
        return new RepairPolicy(
                retire, include.contains(FindingType.EARLIER_LOG), rewrite, acceptDataLoss != null, noBucketCheck);
    }
}
