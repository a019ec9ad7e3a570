package dev.shelfmark.tool.migrate.preflight;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.StoreAdministration.SchemaStatus;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.ClusterState.SourceOfTruth;
import dev.shelfmark.tool.migrate.run.Goal;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.run.StateChanges;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacle.Kind;
import dev.shelfmark.tool.migrate.shared.Obstacles;
import dev.shelfmark.tool.migrate.shared.ZooKeeperCheck;
import dev.shelfmark.tool.support.cluster.ClusterIdentity;
import dev.shelfmark.tool.support.cluster.Statuses;
import dev.shelfmark.tool.support.kafka.ClusterLayout;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.TopicStatus.Presence;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Looks for every obstacle that can be detected before a migration or a rollback begins. Changes nothing. */
public final class Preflight {

    private static final String CHECK_CONFIG =
            "Check that --config names the right database or table. " + Migration.IF_DATABASE_IS_LOST;
    private static final String STATE = "Run 'shelfmark state' to see the next step";

    private final Migration run;
    private final Goal goal;
    private final List<Obstacle> found = new ArrayList<>();

    private Preflight(Migration run, Goal goal) {
        this.run = run;
        this.goal = goal;
    }

    /**
     * Returns every obstacle.
     *
     * @param wanted the goal. If the cluster has already been migrated, {@code CUTOVER} is treated as {@code MARKER}
     */
    public static List<Obstacle> check(Migration run, Goal wanted) {
        ClusterLayout layout = run.readLayout();
        try {
            return checkWithStore(run, wanted, layout);
        } catch (StoreException e) {
            List<Obstacle> found = new ArrayList<>(List.of(unusable(e)));
            found.addAll(new KafkaRules(layout, wanted, run.options()).evaluate());
            return found;
        }
    }

    /**
     * Fails if {@link #check} has found a blocking obstacle, and otherwise prints the warnings. Obstacles that are normal during a
     * rolling restart are ignored, because the command waits for them to clear.
     */
    public static void require(Migration run, List<Obstacle> obstacles) {
        List<Obstacle> found =
                obstacles.stream().filter(each -> !each.isAwaited()).toList();
        Obstacles.requireNone(found, run.progress());
        found.forEach(warning -> run.progress().warning(warning.text()));
    }

    /**
     * Fails if the store's schema is older than this build needs, if the catalogue is another cluster's, if brokers refuse
     * the catalogue, or if a ready cluster has partitions in quarantine.
     */
    public static void requireUsableStore(Migration run) {
        SchemaStatus schema = run.administration().schema();
        Optional<Obstacle> obstacle = schema.pending().isEmpty()
                ? secondClusterUnlessInterrupted(run)
                        .or(() -> otherCluster(run))
                        .or(() -> refusalOfBrokers(run))
                : Optional.of(outdated(schema));
        Obstacles.requireNone(obstacle.stream().toList(), run.progress());
    }

    /**
     * An interrupted run leaves the brokers draining or on the short lease. Their operator must be able to end that even
     * if somebody has forgotten a copy, so only brokers that are evidently not theirs are refused.
     */
    private static Optional<Obstacle> secondClusterUnlessInterrupted(Migration run) {
        boolean isInterrupted = run.administration()
                .cluster(run.clusterId())
                .filter(record -> record.state().draining() || record.preparingRollback())
                .isPresent();
        return isInterrupted
                ? run.identity().signThatOnlyOthersUseTheCatalogue(run.now()).map(Preflight::runningClusters)
                : secondCluster(run);
    }

    /** Fails if the metadata topic is another cluster's. A run that continues an interrupted one skips the other checks. */
    public static void requireOwnTopic(Migration run) {
        Obstacles.requireNone(otherTopic(run).stream().toList(), run.progress());
    }

    /** Returns an obstacle while a second cluster uses the catalogue. */
    public static Optional<Obstacle> secondCluster(Migration run) {
        return run.identity().signOfSecondCluster(run.now()).map(Preflight::runningClusters);
    }

    private static Obstacle runningClusters(String sign) {
        return Obstacle.error(Kind.WRONG_STATE, sign, ClusterIdentity.ADVICE_FOR_RUNNING_CLUSTERS);
    }

    private static Optional<Obstacle> otherCluster(Migration run) {
        return run.identity().whyOtherCluster(run.now()).map(Preflight::sharedId);
    }

    private static Optional<Obstacle> otherTopic(Migration run) {
        return run.identity().whyOtherMetadataTopic().map(Preflight::sharedId);
    }

    private static Obstacle sharedId(String evidence) {
        return Obstacle.error(Kind.WRONG_STATE, evidence, ClusterIdentity.ADVICE);
    }

    private static Optional<Obstacle> refusalOfBrokers(Migration run) {
        ClusterStatus status = Statuses.read(run.administration(), run.clusterId(), run.kafka(), run.now());
        return status.refusals().problemsOfCatalogue().stream()
                .findFirst()
                .or(() -> status.state() == ClusterState.READY
                        ? status.quarantines().problem(run.store().listing())
                        : Optional.empty())
                .map(problem ->
                        Obstacle.error(Obstacle.Kind.CATALOGUE_REFUSED, problem.text(), "Next, " + problem.next()));
    }

    /**
     * Fails if this login lacks an ACL on the topic that the rollback has just created. We cannot check this earlier,
     * because brokers report the allowed operations only for an existing topic.
     */
    public static void requireAclsOnNewTopic(Migration run) {
        ClusterLayout layout = run.readLayout();
        List<Obstacle> lacking = layout.metadataTopic()
                .map(new KafkaRules(layout, Goal.ROLLBACK, run.options())::acls)
                .orElse(List.of());
        if (!lacking.isEmpty()) {
            Obstacle first = lacking.get(0);
            throw first.toFailure(first.text() + ". The topic exists now, and brokers still use the catalogue");
        }
    }

    /** Returns an obstacle if this login may not create the catalogue or, with {@code createsRoles}, the roles. */
    public static Optional<Obstacle> checkLogin(Migration run, boolean createsRoles) {
        try {
            if (createsRoles) {
                run.administration().verifyAdministrator();
            } else {
                run.administration().verifyOwner();
            }
            return Optional.empty();
        } catch (StoreException e) {
            return Optional.of(unusable(e));
        }
    }

    private static Obstacle unusable(StoreException failure) {
        String cure = failure instanceof StoreException.SchemaMismatch || failure instanceof StoreException.Unavailable
                ? CHECK_CONFIG
                : "The command needs the login of the schema's owner (--config), or an administrator's with --create-roles";
        return Obstacle.error(Kind.STORE_UNUSABLE, String.valueOf(failure.getMessage()), cure);
    }

    private static List<Obstacle> checkWithStore(Migration run, Goal wanted, ClusterLayout layout) {
        SchemaStatus schema = run.administration().schema();
        if (schema.current() == 0 && wanted != Goal.ROLLBACK) {
            // 'migrate' creates the schema.
            return new Preflight(run, wanted).checkCluster(layout, null);
        }
        // A schema of this version can be read even if a step is pending, such as DynamoDB's deletion protection.
        Optional<Obstacle> otherCluster = schema.current() == schema.supported()
                ? secondCluster(run).or(() -> otherCluster(run))
                : Optional.empty();
        if (otherCluster.isPresent()) {
            // The advice of any further obstacle could harm one of the two clusters.
            return List.of(otherCluster.get());
        }
        if (!schema.pending().isEmpty()) {
            List<Obstacle> found = new ArrayList<>(List.of(outdated(schema)));
            found.addAll(new KafkaRules(layout, wanted, run.options()).evaluate());
            return found;
        }
        ClusterRecord record = run.administration().cluster(run.clusterId()).orElse(null);
        boolean migrated = record != null && record.state() == ClusterState.READY && !record.registeredAsNew();
        Preflight preflight = new Preflight(run, wanted == Goal.CUTOVER && migrated ? Goal.MARKER : wanted);
        preflight.checkStore();
        return preflight.checkCluster(layout, record);
    }

    static Obstacle outdated(SchemaStatus schema) {
        return Obstacle.error(
                Kind.SCHEMA_OUTDATED,
                "the store's schema is not up to date (pending: " + String.join(", ", schema.pending()) + ")",
                schema.current() == 0
                        ? CHECK_CONFIG
                        : "Run 'shelfmark upgrade-schema' once all brokers run this release");
    }

    private void checkStore() {
        try {
            run.state().tryOwnersPrivileges();
        } catch (StoreException.AccessDenied e) {
            found.add(unusable(e));
        }
        refusalOfBrokers(run).ifPresent(found::add);
        run.identity()
                .whyCopyMayGoUnnoticed(run.now())
                .ifPresent(why -> found.add(
                        Obstacle.warning(Kind.NOT_TRIED, why, "Make sure that you have given the original's address")));
    }

    /**
     * Checks Kafka on its own, and then whether the goal can be reached from the cluster's current state.
     *
     * @param record null if the cluster is not registered
     */
    private List<Obstacle> checkCluster(ClusterLayout layout, @Nullable ClusterRecord record) {
        requireClients();
        List<Obstacle> ofKafka = new KafkaRules(layout, goal, run.options()).evaluate();
        found.addAll(ofKafka);
        if (goal == Goal.IMPORT || goal == Goal.CUTOVER) {
            KafkaRules.oldBrokers(run.kafka(), layout).ifPresent(found::add);
            // A cluster that has begun to use the plugin must be able to finish, and to go back.
            if (record == null) {
                ZooKeeperCheck.find(run.kafka()).ifPresent(found::add);
            }
        }
        if (createsTopic(layout) && !run.kafka().metadataTopic().mayCreate()) {
            found.add(KafkaRules.noCreateAcl());
        }
        if (ofKafka.stream().noneMatch(Preflight::preventsReading)) {
            checkContents(record);
        }
        if (goal == Goal.CUTOVER || goal == Goal.MARKER) {
            run.readKafkaResource().flatMap(KafkaRules::unfinishedRoll).ifPresent(found::add);
        }
        if (goal == Goal.CUTOVER) {
            checkRestartedBrokers(layout, record);
        } else if (goal == Goal.ROLLBACK) {
            checkBrokersForRollback();
        }
        return found;
    }

    /** Fails now if a client that this run needs cannot be created, rather than while uploads are paused. */
    private void requireClients() {
        if (goal != Goal.MARKER) {
            run.topic().requireConsumer();
        }
        if (goal == Goal.ROLLBACK || (goal == Goal.CUTOVER && !run.options().prepareOnly)) {
            run.topic().requireProducer();
        }
    }

    private boolean createsTopic(ClusterLayout layout) {
        return run.options().metadataTopicPartitions != null
                && layout.metadataTopicPresence() == Presence.GONE
                && (goal == Goal.ROLLBACK || goal == Goal.MARKER);
    }

    public static boolean preventsReading(Obstacle obstacle) {
        return switch (obstacle.kind()) {
            case NO_READ_ACL, NO_METADATA_TOPIC, TOPIC_COMPACTED, TOPIC_WITHOUT_LEADER, PARTITION_WITHOUT_LEADER ->
                true;
            default -> false;
        };
    }

    private void checkContents(@Nullable ClusterRecord record) {
        Optional<Obstacle> wrongState = (record == null ? Optional.<Obstacle>empty() : otherTopic(run))
                .or(() -> goal == Goal.ROLLBACK ? stateForRollback(record) : stateForMigration(record));
        if (wrongState.isPresent()) {
            found.add(wrongState.get());
        } else if (goal == Goal.ROLLBACK) {
            MissingOffsets.beforeRollback(run).ifPresent(found::add);
        } else if (goal != Goal.MARKER && !isCuttingOver(record) && run.topic().countMarkers() > 0) {
            found.add(run.topic().outdated(run.recovery()));
        }
    }

    private static boolean isCuttingOver(@Nullable ClusterRecord record) {
        return record != null && record.state() == ClusterState.DRAINING_TO_READY;
    }

    private Optional<Obstacle> stateForMigration(@Nullable ClusterRecord record) {
        if (record == null || run.registeredByMistake()) {
            return Optional.empty();
        }
        if (record.registeredAsNew()) {
            return Optional.of(Obstacle.error(
                    Kind.WRONG_STATE,
                    "cluster " + run.clusterId()
                            + " was registered as new and already uses the catalogue, so its metadata topic"
                            + " cannot be imported",
                    ClusterIdentity.ADVICE
                            + ". If there is only one cluster, and it had tiered data before that, follow "
                            + Migration.RECOVERY_GUIDE));
        }
        boolean fits = switch (record.state()) {
            case IMPORTING, BRIDGED -> true;
            case DRAINING_TO_READY, READY -> goal != Goal.IMPORT;
            case DRAINING_TO_BRIDGED, RECOVERING -> false;
        };
        return fits
                ? Optional.empty()
                : Optional.of(Obstacle.error(Kind.WRONG_STATE, StateChanges.describe(record), STATE));
    }

    private Optional<Obstacle> stateForRollback(@Nullable ClusterRecord record) {
        if (record == null) {
            return Optional.of(Obstacle.error(
                    Kind.WRONG_STATE,
                    "cluster " + run.clusterId() + " is not registered in this catalogue",
                    CHECK_CONFIG));
        }
        if (run.registeredByMistake()) {
            return Optional.of(Obstacle.error(
                    Kind.WRONG_STATE,
                    "cluster " + run.clusterId() + " was never imported, so a rollback would replace the metadata in "
                            + MetadataTopic.NAME + " with an empty catalogue",
                    "Run 'shelfmark migrate'"));
        }
        return record.state().sourceOfTruth() == SourceOfTruth.CATALOGUE
                ? Optional.empty()
                : Optional.of(Obstacle.error(Kind.WRONG_STATE, StateChanges.describe(record), STATE));
    }

    /**
     * Always warns, because brokers do not test whether they can start Kafka's own manager until a rollback has begun.
     */
    private void checkBrokersForRollback() {
        found.add(Obstacle.warning(
                Kind.NOT_IN_BRIDGE_MODE,
                "brokers only test whether they have the settings and the heap for Kafka's own manager"
                        + " when a rollback begins",
                "Run 'shelfmark rollback --prepare-only' to test this in advance"));
    }

    private void checkRestartedBrokers(ClusterLayout layout, @Nullable ClusterRecord record) {
        Set<Integer> others = new TreeSet<>(layout.knownBrokers());
        others.removeIf(broker -> !layout.isRunning(broker));
        if (record != null) {
            TopicManagers managers = new TopicManagers(run);
            for (BrokerHeartbeat beat : managers.failing()) {
                found.add(managers.obstacle(beat));
            }
            others.removeAll(managers.withShortLease());
        }
        if (!others.isEmpty()) {
            found.add(Obstacle.warning(
                    Kind.NOT_IN_BRIDGE_MODE,
                    "Kafka's own manager was not tested on broker " + Obstacles.some(others)
                            + ", which has not been restarted with the plugin yet",
                    "The migration tells you when to restart the brokers, and does not cut over until each has passed"
                            + " this test"));
        }
    }
}
