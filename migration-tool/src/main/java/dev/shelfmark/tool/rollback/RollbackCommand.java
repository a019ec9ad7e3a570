package dev.shelfmark.tool.rollback;

import dev.shelfmark.audit.status.StateMeaning;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.migrate.brokerfile.TrustedFiles;
import dev.shelfmark.tool.migrate.preflight.Preflight;
import dev.shelfmark.tool.migrate.preflight.TopicManagers;
import dev.shelfmark.tool.migrate.run.CheckResult;
import dev.shelfmark.tool.migrate.run.Goal;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.run.MigrationOptions;
import dev.shelfmark.tool.migrate.run.StateChanges;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.strimzi.KafkaResource;
import dev.shelfmark.tool.migrate.switchover.ReplicaGuard;
import dev.shelfmark.tool.migrate.switchover.Switchover;
import dev.shelfmark.tool.storage.bucket.BucketOptions;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.cluster.ExpectedPartitions;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.groups.SkipOption;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.ClusterLayout;
import dev.shelfmark.tool.support.kafka.KafkaRelease;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code shelfmark rollback}: moves a cluster from the catalogue back to Kafka's metadata topic. If an earlier rollback
 * was interrupted, the command undoes it and starts over.
 */
@Command(
        name = "rollback",
        description = {
            "Moves a running cluster from the catalogue back to Kafka's metadata topic. The command"
                    + " checks that every broker can start Kafka's own manager, writes the catalogue to"
                    + " __remote_log_metadata, and verifies the result with Kafka's own cache. After you"
                    + " confirm, it deletes the topic's outdated records and switches the brokers over.",
            "It stops before the switch if Kafka's own manager would lose records, or if a group has yet to"
                    + " pass a gap. With the bucket, it first"
                    + " retires the rows of second copies, even with --prepare-only, after which 'clean' can delete their"
                    + " objects. On a cluster"
                    + " that is already rolled back, it checks whether the plugin can be removed.",
            "The checks of --dry-run run before the catalogue is exported. During the"
                    + " switch, uploads and remote"
                    + " deletions pause for a few seconds, while producers and consumers continue. If the"
                    + " command is interrupted, run it again."
        },
        footer = {"", "Example:", "  shelfmark rollback --config owner.properties --bootstrap-server broker:9092"})
public final class RollbackCommand extends ToolCommand {
    private static final String NEXT = "brokers need the database until you remove the plugin's settings from their"
            + " files, and restart them one by one (docs/guides/rollback.md#remove-the-plugin)";

    @Mixin
    private final MigrationOptions options = new MigrationOptions();

    @Mixin
    private final BucketOptions bucket = new BucketOptions();

    @Mixin
    private final SkipOption skipping = new SkipOption();

    @Option(
            names = LossCheck.OPTION,
            description = "In an emergency, roll back although Kafka's own manager would delete records too early, or"
                    + " would not find some offsets. The command still lists what is at risk.")
    private boolean acceptsLoss;

    @Override
    protected void run() {
        options.validate();
        options.requireAnswer(context());
        try {
            connectAndRun();
        } catch (StoreException.Unavailable | StoreException.SchemaMismatch e) {
            throw CommandException.as(e, e.getMessage() + ". " + Migration.IF_DATABASE_IS_LOST);
        }
    }

    private void connectAndRun() {
        StoreAdministration administration = target().administration();
        CatalogueStore store = target().store();
        try (Brokers kafka = context().brokers().connect(options.brokers.required())) {
            KafkaRelease.requireFor("'shelfmark rollback'", kafka);
            Migration run = new Migration(kafka, store, administration, options, progress(), context());
            if ((options.strimzi != null || options.metadataTopicPartitions != null)
                    && !kafka.metadataTopic().exists()) {
                run.readKafkaResource()
                        .map(KafkaResource::metadataPartitions)
                        .or(() -> ExpectedPartitions.of(kafka))
                        .ifPresent(this::useExpectedPartitions);
            }
            bucket.checkingBrokersFile(TrustedFiles.of(context())::requireForBucket);
            LossCheck losses = new LossCheck(run, namedBucket(), acceptsLoss, skipping);
            if (options.dryRun) {
                exitWith(CheckResult.print(findObstacles(run, losses), run, out()));
                return;
            }
            if (run.state().stored().equals(Optional.of(ClusterState.DRAINING_TO_BRIDGED))) {
                run.cancellation().endIn(options.deadline());
            }
            Preflight.requireUsableStore(run);
            switch (run.state().record().state()) {
                case READY -> rollBack(run, losses);
                case DRAINING_TO_BRIDGED -> {
                    Preflight.requireOwnTopic(run);
                    undo(run);
                    run.identity().requireNoSecondCluster(context().now());
                    rollBack(run, losses);
                }
                case IMPORTING, BRIDGED -> confirmTopic(run, losses);
                default -> throw run.state().wrongState();
            }
        }
    }

    /**
     * Sets the number of partitions for the new topic to what the brokers expect. If {@code --metadata-topic-partitions} gives a
     * different number, we refuse it now, because the brokers would only complain once the topic exists.
     */
    private void useExpectedPartitions(int expected) {
        if (options.metadataTopicPartitions != null && options.metadataTopicPartitions != expected) {
            throw CommandException.usage(
                    "--metadata-topic-partitions is " + options.metadataTopicPartitions + ", but the brokers expect "
                            + expected + " (" + MetadataTopic.PARTITIONS_SETTING + "). Give that number instead");
        }
        options.metadataTopicPartitions = expected;
    }

    private static List<Obstacle> findObstacles(Migration run, LossCheck losses) {
        List<Obstacle> found = new ArrayList<>(preflight(run, losses));
        if (found.stream().noneMatch(obstacle -> obstacle.blocks() && !obstacle.isAwaited())) {
            LossCheck.Forecast forecast = losses.beforeExport();
            forecast.retirement().printPlan();
            forecast.losses().forEach(loss -> found.add(losses.asObstacle(loss)));
            new ReplicaGuard(run)
                    .objection()
                    .ifPresent(late -> found.add(late.asReasonFor("the plugin would have to stay")));
        }
        losses.gaps().obstacle().ifPresent(found::add);
        return found;
    }

    /** A metadata topic that can lose its records is harmless to a migration, but is about to become the source of truth. */
    private static List<Obstacle> preflight(Migration run, LossCheck losses) {
        List<Obstacle> found = new ArrayList<>();
        for (Obstacle obstacle : Preflight.check(run, Goal.ROLLBACK)) {
            boolean isLoss = obstacle.kind() == Obstacle.Kind.TOPIC_UNCLEAN_ELECTION
                    || (obstacle.kind() == Obstacle.Kind.TOPIC_NOT_REPLICATED && replicatesTieredTopics(run));
            found.add(
                    isLoss
                            ? losses.asObstacle(Obstacle.error(obstacle.kind(), obstacle.problem(), obstacle.steps()))
                            : obstacle);
        }
        return found;
    }

    private static boolean replicatesTieredTopics(Migration run) {
        return run.readLayout().topics().stream()
                .filter(ClusterLayout.Topic::tiered)
                .flatMap(topic -> topic.partitions().values().stream())
                .anyMatch(partition -> partition.replicas().size() > 1);
    }

    private void rollBack(Migration run, LossCheck losses) {
        Preflight.require(run, preflight(run, losses));
        losses.gaps().requirePassed();
        LossCheck.Forecast forecast = losses.beforeExport();
        losses.require(forecast.losses());
        run.topic().createIfAsked(run.options());
        // The new revision also ends any earlier rollback that is still running.
        run.state().move(ClusterState.READY, CatalogueCondition.PREPARING_ROLLBACK, "shelfmark rollback: preparing");
        try {
            prepareAndMove(run, losses, forecast.retirement());
        } catch (RuntimeException failure) {
            tryToRestoreLongLease(run);
            throw failure;
        }
        run.state().restoreLongLease("shelfmark rollback: only prepared");
    }

    private void prepareAndMove(Migration run, LossCheck losses, CopyRetirement retirement) {
        if (run.topic().describe().records() == 0) {
            // Mark the empty topic, or a broker that is started with Kafka's own manager by mistake would conclude that
            // nothing is tiered.
            run.topic().putMarkers();
        }
        if (options.metadataTopicPartitions != null) {
            Preflight.requireAclsOnNewTopic(run);
        }
        Switchover switchover = new Switchover(run, Switchover.Route.TO_THE_TOPIC, new ReplicaGuard(run));
        switchover.awaitBrokers();
        retirement.apply();
        Rollback work = Rollback.prepare(run, losses);
        // If we had to wait, export the latest changes now, to keep the pause short.
        if (switchover.awaitBrokers()) {
            work.catchUp();
        }
        if (!options.yes) {
            progress()
                    .note("after the rollback, 'shelfmark clean' can delete only the objects of retired rows, so run it"
                            + " first if 'shelfmark check' shows other objects that you want to delete");
        }
        if (switchover.moveWhenAllowed(work)) {
            switchover.confirm();
            reportLeftovers(run);
            requireWholeReplicas(run);
            progress().next(NEXT);
        }
    }

    /**
     * Returns the brokers to the long lease. A failure only causes a warning, because the error that ended the rollback
     * matters more.
     */
    private void tryToRestoreLongLease(Migration run) {
        try {
            run.state().restoreLongLease("shelfmark rollback: stopped");
            // The cluster's record may still say that a rollback is being prepared, if another run has written it or a
            // failover has brought it back.
            run.administration()
                    .cluster(run.clusterId())
                    .filter(ClusterRecord::preparingRollback)
                    .flatMap(StateMeaning::nextStep)
                    .ifPresent(step -> progress().warning(step));
        } catch (StoreException | CommandException e) {
            progress().warning("brokers may keep their short lease: " + e.getMessage());
        }
    }

    /**
     * Undoes an interrupted rollback, so that brokers can write to the catalogue again. We first put the cutover marker
     * back, because the interrupted run may have deleted it.
     */
    private void undo(Migration run) {
        progress().line(StateChanges.describe(run.state().record()) + ": undoing that rollback, and starting again");
        run.state().move(ClusterState.DRAINING_TO_BRIDGED, "shelfmark rollback: undoing an interrupted run");
        run.topic().putMarkers();
        run.state().move(ClusterState.READY, "shelfmark rollback: an interrupted run was undone");
        run.cancellation().removeDeadline();
    }

    private void confirmTopic(Migration run, LossCheck losses) {
        String state = StateChanges.describe(run.state().record());
        if (run.topic().countMarkers() > 0) {
            throw CommandException.refused(
                    state + ", but its topic is marked as out of date, which means that this database is an older"
                            + " copy. To recover, " + run.recovery());
        }
        if (run.state().record().state() == ClusterState.IMPORTING) {
            // The new revision ends any migration that is still waiting to cut over.
            run.state().move(ClusterState.IMPORTING, "shelfmark rollback");
        } else {
            new TopicManagers(run)
                    .awaitRunning(Deadline.in(run.options().deadline().multipliedBy(2)));
        }
        progress().line(state + ": the topic is the source of truth");
        if (run.state().record().state() == ClusterState.BRIDGED) {
            reportLeftovers(run);
        }
        try (TopicCopy topic = topicCopyOpener().copyMetadataTopic(run.kafka(), progress())) {
            losses.require(losses.beforeRemoval(topic));
            requireWholeReplicas(run);
            losses.gaps().requirePassedIn(topic);
        }
        progress().next(NEXT);
    }

    private Optional<BucketOptions> namedBucket() {
        return Optional.of(bucket).filter(BucketOptions::given);
    }

    private void reportLeftovers(Migration run) {
        run.cancellation().removeDeadline();
        new Leftovers(run, namedBucket()).report();
    }

    /** A late replica does not hold up the switch, because the plugin protects its records on either side. */
    private static void requireWholeReplicas(Migration run) {
        run.cancellation().removeDeadline();
        new ReplicaGuard(run)
                .requireWhole(
                        "the topic is the source of truth, but keep the plugin until 'shelfmark rollback' succeeds");
    }
}
