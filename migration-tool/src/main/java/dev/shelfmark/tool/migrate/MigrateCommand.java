package dev.shelfmark.tool.migrate;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.check.BucketComparison;
import dev.shelfmark.tool.migrate.brokerfile.BrokerFile;
import dev.shelfmark.tool.migrate.brokerfile.BrokerFileCheck;
import dev.shelfmark.tool.migrate.brokerfile.LeftoverSettings;
import dev.shelfmark.tool.migrate.brokerfile.TrustedFiles;
import dev.shelfmark.tool.migrate.importer.SkippedEvents;
import dev.shelfmark.tool.migrate.preflight.GroupsAtGaps;
import dev.shelfmark.tool.migrate.preflight.HiddenTopics;
import dev.shelfmark.tool.migrate.preflight.MissingOffsets;
import dev.shelfmark.tool.migrate.preflight.Preflight;
import dev.shelfmark.tool.migrate.run.CheckResult;
import dev.shelfmark.tool.migrate.run.Goal;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.run.MigrationOptions;
import dev.shelfmark.tool.migrate.run.StateChanges;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacles;
import dev.shelfmark.tool.migrate.strimzi.KafkaResource;
import dev.shelfmark.tool.migrate.strimzi.Manifests;
import dev.shelfmark.tool.migrate.switchover.ReplicaGuard;
import dev.shelfmark.tool.migrate.switchover.Switchover;
import dev.shelfmark.tool.setup.RoleOptions;
import dev.shelfmark.tool.storage.bucket.BucketOptions;
import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.cluster.CutoverMarker;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.groups.SkipOption;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.log.GivenUpGaps;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code shelfmark migrate}: moves a cluster from Kafka's metadata topic to the catalogue, or continues a migration
 * that has already begun.
 */
@Command(
        name = "migrate",
        description = {
            "Migrates a running cluster from Kafka's metadata topic to the catalogue. The command"
                    + " imports __remote_log_metadata, verifies the result against Kafka's own cache, and"
                    + " waits while you restart every broker with the plugin. After you confirm, it cuts over"
                    + " and writes the cutover marker, which stops Kafka's own manager from using the"
                    + " outdated topic.",
            "The checks of --dry-run run first, unless the command has to finish an interrupted"
                    + " cutover. During the cutover, uploads and remote"
                    + " deletions pause for a few seconds, while producers and consumers continue. If the"
                    + " command is interrupted, run it again. On a cluster that is already migrated, it checks"
                    + " the brokers and the cutover marker."
        },
        footer = {"", "Example:", "  shelfmark migrate --config owner.properties --bootstrap-server broker:9092"})
public final class MigrateCommand extends ToolCommand {
    private static final String ROLLBACK_ABANDONED = "shelfmark migrate: a rollback was abandoned";

    @Mixin
    private final MigrationOptions options = new MigrationOptions();

    @Mixin
    private final RoleOptions roles = new RoleOptions();

    @Mixin
    private final SkipOption skipping = new SkipOption();

    @Option(
            names = "--import-only",
            description = "Import and verify, but do not cut over or write anything to the metadata topic.")
    private boolean importOnly;

    @Option(
            names = "--broker-config",
            paramLabel = "FILE",
            arity = "1..*",
            description =
                    "The new server.properties of one or more brokers, so that their settings are tested and compared with"
                            + " the running cluster before any restart. The command opens nothing that such a file names, and"
                            + " prints the 'check-broker' command that tests the rest as Kafka's user.")
    private List<Path> brokerConfigs = new ArrayList<>();

    @Option(
            names = "--skip-record",
            paramLabel = "PARTITION:OFFSET",
            split = ",",
            description = "Skip this record of the topic if it cannot be read.")
    private Set<String> positionsToSkip = new TreeSet<>();

    @Option(
            names = MigrationOptions.ACCEPT_UNKNOWN,
            paramLabel = "TOPIC",
            split = ",",
            description = "Continue although the metadata topic has segments of these topics, which the brokers do"
                    + " not show to this login. You confirm that no other cluster uses the metadata topic, and"
                    + " that these topics have no late replicas.")
    private Set<String> unknownTopics = new TreeSet<>();

    @Option(
            names = "--skipped-events",
            paramLabel = "FILE",
            description = "Append the events that the import skips to FILE, as JSON lines. The default is"
                    + " shelfmark-skipped-CLUSTER.jsonl in the working directory.")
    private @Nullable Path skippedEvents;

    @Override
    protected void run() {
        if (!positionsToSkip.stream().allMatch(record -> record.matches("\\d+:\\d+"))) {
            throw CommandException.usage("--skip-record takes PARTITION:OFFSET, such as 7:1042");
        }
        if (skippedEvents != null) {
            ResultFile.requireWritable("--skipped-events", skippedEvents);
        }
        options.validate();
        if (!importOnly) {
            options.requireAnswer(context());
        }
        // Kafka's client connects in the background, while the store is opened and its schema is read.
        try (Brokers kafka = context().brokers().connect(options.brokers.required())) {
            if (options.dryRun) {
                Migration run = newRun(kafka);
                exitWith(CheckResult.print(findObstacles(run, readBrokerFiles(run)), run, out()));
                return;
            }
            boolean hasSchema = target().schemaAdministration().schema().current() > 0;
            Migration run = newRun(kafka);
            List<BrokerFile> brokerFiles = readBrokerFiles(run);
            Path standard =
                    Path.of("shelfmark-skipped-" + run.clusterId().replaceAll("[^A-Za-z0-9_-]", "_") + ".jsonl");
            SkippedEvents skipped = new SkippedEvents(skippedEvents != null ? skippedEvents : standard);
            begin(run, hasSchema);
            if (run.state().record().state() == ClusterState.IMPORTING) {
                requireUsable(run, brokerFiles);
            }
            migrate(run, new Cutover(run, skipped, positionsToSkip, unknownTopics, this::openBucket));
        }
    }

    private @Nullable BucketComparison openBucket() {
        return BucketOptions.inFile(spec())
                .map(bucket -> new BucketComparison(
                        bucket.checkingBrokersFile(TrustedFiles.of(context())::requireForBucket), context()))
                .orElse(null);
    }

    private List<BrokerFile> readBrokerFiles(Migration run) {
        return brokerConfigs.stream().map(path -> readBrokerFile(run, path)).toList();
    }

    private BrokerFile readBrokerFile(Migration run, Path path) {
        if (options.strimzi == null) {
            return BrokerFile.read(path);
        }
        Manifests file = Manifests.read(path);
        return BrokerFile.ofResource(
                file, KafkaResource.read(options.strimzi, context().environment(), run.clusterId(), file.apiVersion()));
    }

    private List<Obstacle> findObstacles(Migration run, List<BrokerFile> brokerFiles) {
        List<Obstacle> found = new ArrayList<>(Preflight.check(run, goal()));
        // For another cluster's brokers, WRONG_STATE is the only obstacle, even if their topic cannot be read.
        boolean mayRead = found.stream()
                .noneMatch(each -> each.kind() == Obstacle.Kind.WRONG_STATE || Preflight.preventsReading(each));
        if (mayRead && run.kafka().metadataTopic().exists()) {
            HiddenTopics.search(run).ifPresent(found::add);
        }
        if (mayRead && !importOnly) {
            // This is only a warning, because a migration waits for the cure.
            new ReplicaGuard(run).objection().map(Obstacle::asWarning).ifPresent(found::add);
        }
        boolean storeAnswers = found.stream().noneMatch(obstacle -> obstacle.kind() == Obstacle.Kind.STORE_UNUSABLE);
        if (storeAnswers) {
            Preflight.checkLogin(run, roles.given()).ifPresent(found::add);
            if (roles.given()) {
                run.administration().pendingRoles().forEach(step -> progress().line("pending: " + step));
            }
            run.administration().pendingGrants().forEach(grant -> progress().line("pending: " + grant));
        }
        // With --create-roles, the broker's role may not exist yet, so only the real run can test its login.
        brokerFiles.forEach(file -> found.addAll(BrokerFileCheck.check(run, file, storeAnswers && !roles.given())));
        if (found.stream().noneMatch(each -> each.kind() == Obstacle.Kind.WRONG_STATE)) {
            leftoverSettings(run, brokerFiles).ifPresent(found::add);
        }
        return found;
    }

    /** An import alone leads to no restart, and comes before the operator edits the brokers' files. */
    private Optional<Obstacle> leftoverSettings(Migration run, List<BrokerFile> files) {
        return context().providers().stream()
                .filter(store -> store.name().equals(target().storeName()))
                .findFirst()
                .flatMap(store -> LeftoverSettings.find(run, store, files))
                .map(leftover -> importOnly ? leftover.asWarning() : leftover);
    }

    /**
     * Checks the brokers' files. This has to follow {@link #begin}, because privileges can only be tested on an
     * existing catalogue.
     */
    private void requireUsable(Migration run, List<BrokerFile> files) {
        List<BrokerFile> unusable = new ArrayList<>();
        for (BrokerFile file : files) {
            List<Obstacle> found = BrokerFileCheck.check(run, file, true);
            Obstacles.print(found, err());
            if (found.stream().anyMatch(Obstacle::blocks)) {
                unusable.add(file);
            }
        }
        if (!unusable.isEmpty()) {
            throw CommandException.refused("do not restart any broker with " + Obstacles.some(unusable)
                    + ". Correct the errors above, and run the command again");
        }
        leftoverSettings(run, files).ifPresent(leftover -> leftover.stopOrWarn(progress()));
    }

    /**
     * Creates the run. We open the store before asking for the cluster id, so that Kafka's client has time to connect.
     */
    private Migration newRun(Brokers kafka) {
        StoreAdministration administration = target().schemaAdministration();
        CatalogueStore store = target().store();
        return new Migration(kafka, store, administration, options, progress(), context());
    }

    private Goal goal() {
        return importOnly ? Goal.IMPORT : Goal.CUTOVER;
    }

    private void migrate(Migration run, Cutover work) {
        ClusterState state = run.state().record().state();
        ReplicaGuard replicas = ReplicaGuard.ofImportedTopics(run, unknownTopics);
        if (importOnly) {
            if (state != ClusterState.IMPORTING) {
                throw run.state().wrongState();
            }
            work.prepare();
            if (options.strimzi != null) {
                replicas.requireWhole("do not apply the Kafka resource until this command succeeds");
            }
            GroupsAtGaps.protect(run, skipping, options.strimzi != null);
            String next = options.strimzi == null
                    ? "add the plugin to each broker's settings, and run 'shelfmark migrate' before any restart"
                    : "apply the Kafka resource with Shelfmark's lines, wait until it is ready, and then cut over";
            progress().next(next);
            return;
        }
        Switchover switchover = new Switchover(run, Switchover.Route.TO_THE_CATALOGUE, replicas);
        switch (state) {
            case IMPORTING -> {
                work.prepare();
                GroupsAtGaps.protect(run, skipping, true);
                // Restarting the brokers takes a long time, so if we had to wait, we import and verify again.
                while (switchover.awaitBrokers()) {
                    work.prepare();
                }
                if (!switchover.moveWhenAllowed(work)) {
                    return;
                }
            }
            case DRAINING_TO_READY -> {
                if (options.prepareOnly) {
                    throw run.state().wrongState();
                }
                progress().line(StateChanges.describe(run.state().record()) + ": continuing that cutover");
                work.resume();
                switchover.move(work);
            }
            case READY -> {
                run.state().restoreLongLease(ROLLBACK_ABANDONED);
                // Check the brokers first. If they are still using the topic, the cluster's record is outdated, and
                // writing a cutover marker would break their tiered storage.
                switchover.confirmAgain();
                checkMarker(run);
                // Only 'repair' records an accepted loss, so a look for missing offsets would refuse it again.
                progress()
                        .next(
                                "run 'shelfmark check', because this run has not looked for missing or endangered records");
                return;
            }
            default -> throw run.state().wrongState();
        }
        switchover.confirm();
        MissingOffsets.requireNoneAfterCutover(run);
        progress().line("done: the migration is complete, and the brokers do not need another restart");
        if (run.acceptedLoss().count() > 0) {
            progress().next(GivenUpGaps.HOW_TO_RECORD);
        }
        if (!work.untieredTopics().isEmpty()) {
            progress()
                    .warning("leave tiering off for " + String.join(", ", work.untieredTopics())
                            + " until you have followed the warnings above, or records on disk may be lost");
        }
    }

    /**
     * Looks for obstacles, brings the schema up to date, and sets the cluster to {@code importing} if its migration has
     * not begun yet.
     */
    private void begin(Migration run, boolean hasSchema) {
        Optional<ClusterState> stored = hasSchema ? run.state().stored() : Optional.empty();
        if (hasSchema) {
            target().warnOfRefusals();
        }
        if (stored.equals(Optional.of(ClusterState.DRAINING_TO_READY))) {
            // An earlier cutover was interrupted, and uploads stay paused until we finish or abandon it. So we skip the
            // other checks, which could only prolong the pause.
            run.cancellation().endIn(options.deadline());
            Preflight.requireUsableStore(run);
            Preflight.requireOwnTopic(run);
            return;
        }
        if (stored.isPresent() && !importOnly) {
            abandonRollbackBesideSecondCluster(run);
        }
        Preflight.require(run, Preflight.check(run, goal()));
        roles.createIfAsked(run.administration(), progress()::line);
        // Run this even if the schema exists, because a killed run may have left it without its grants.
        run.administration().migrate().forEach(step -> progress().line("done: " + step));
        if (run.administration().cluster(run.clusterId()).isEmpty()) {
            run.state().register();
        } else if (run.registeredByMistake()) {
            MistakenInit.undo(run);
        } else if (run.state().record().state() == ClusterState.BRIDGED) {
            run.state().move(ClusterState.IMPORTING, "shelfmark migrate");
        }
        // Print the broker settings only if the operator still needs them. With --broker-config they are already in the
        // broker's file, and with --strimzi they come from add-to-kafka.yaml.
        if (run.state().record().state() == ClusterState.IMPORTING
                && brokerConfigs.isEmpty()
                && options.strimzi == null
                && !brokersRunThePlugin(run)) {
            BrokerInstructions.print(target(), out());
            progress()
                    .note("do not restart any broker with these settings until 'shelfmark migrate' tells you to."
                            + " The brokers must run on Java 17 or newer, or they will not start with the plugin");
        }
    }

    /** A second cluster stops this command, but must not leave the brokers on the short lease of an interrupted rollback. */
    private void abandonRollbackBesideSecondCluster(Migration run) {
        if (run.state().record().preparingRollback()
                && Preflight.secondCluster(run).isPresent()) {
            Preflight.requireUsableStore(run);
            run.state().restoreLongLease(ROLLBACK_ABANDONED);
            run.identity().requireNoSecondCluster(context().now());
        }
    }

    /** Whether the brokers already run the plugin, as they do after a rollback unless the operator has removed it. */
    private boolean brokersRunThePlugin(Migration run) {
        ClusterStatus status = run.readStatus();
        return !status.heartbeats().isEmpty() && status.runningBrokers().equals(status.heartbeats());
    }

    private void checkMarker(Migration run) {
        run.topic().createIfAsked(run.options());
        if (run.topic().countMarkers() < run.topic().describe().partitions().size()) {
            run.state().move(ClusterState.READY, "shelfmark migrate: marking the topic as out of date");
            run.topic().putMarkers();
        }
        progress().line(CutoverMarker.IN_PLACE);
    }
}
