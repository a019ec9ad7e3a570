package dev.shelfmark.tool.migrate.run;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.migrate.importer.TopicImport;
import dev.shelfmark.tool.migrate.shared.Cancellation;
import dev.shelfmark.tool.migrate.strimzi.KafkaResource;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cluster.ClusterIdentity;
import dev.shelfmark.tool.support.cluster.ClusterRecords;
import dev.shelfmark.tool.support.cluster.CutoverMarker;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.ClusterLayout;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.TopicIdPartition;

/**
 * The context that all steps of one run of {@code migrate} or {@code rollback} share, such as the Kafka cluster, the
 * store and the options.
 */
public final class Migration {
    /** Where the guide explains how to build the catalogue from the bucket instead of the metadata topic. */
    public static final String RECOVERY_GUIDE = "docs/guides/blocked-migration.md#metadata-is-missing";

    /** People reach for a rollback when the database is gone, but the rollback needs the catalogue too. */
    public static final String IF_DATABASE_IS_LOST = "If the database was lost after the cutover, first recover the"
            + " catalogue, because the metadata topic is out of date (docs/guides/recovery.md#the-database-is-older-or-lost)";

    private final Brokers kafka;
    private final CatalogueStore store;
    private final StoreAdministration administration;
    private final MigrationOptions options;
    private final ProgressDisplay progress;
    private final String clusterId;

    private final ToolContext context;
    private final Cancellation cancellation;
    private final StateChanges state;
    private final TopicAccess topic;
    private final ClusterIdentity identity;
    private final AcceptedOffsets acceptedLoss;

    private final Set<Integer> knownBrokers = new TreeSet<>();

    public Migration(
            Brokers kafka,
            CatalogueStore store,
            StoreAdministration administration,
            MigrationOptions options,
            ProgressDisplay progress,
            ToolContext context) {
        this.kafka = kafka;
        this.store = store;
        this.administration = administration;
        this.options = options;
        this.progress = progress;
        this.context = context;
        this.clusterId = kafka.clusterId();
        this.cancellation = new Cancellation(kafka, options.deadline(), context);
        administration.limitRequests(cancellation::requestLimit);
        ClusterRecords records = new ClusterRecords(administration, context.clock(), context.user());
        this.state = new StateChanges(records, clusterId, progress, cancellation);
        this.topic = new TopicAccess(kafka, state, cancellation);
        this.identity = new ClusterIdentity(store, kafka);
        this.acceptedLoss = new AcceptedOffsets(options.acceptedMissing);
    }

    public Brokers kafka() {
        return kafka;
    }

    public CatalogueStore store() {
        return store;
    }

    public StoreAdministration administration() {
        return administration;
    }

    public MigrationOptions options() {
        return options;
    }

    public ProgressDisplay progress() {
        return progress;
    }

    public String clusterId() {
        return clusterId;
    }

    public ToolContext context() {
        return context;
    }

    /** Returns what ends the run at its deadline, or when the operator interrupts it. */
    public Cancellation cancellation() {
        return cancellation;
    }

    /** Returns the cluster's state, and the only way to change it. */
    public StateChanges state() {
        return state;
    }

    /** Returns the access to Kafka's metadata topic. */
    public TopicAccess topic() {
        return topic;
    }

    /** Returns the checks that the brokers and the catalogue belong to the same cluster. */
    public ClusterIdentity identity() {
        return identity;
    }

    /** Returns the account of the missing offsets that the operator has accepted. */
    public AcceptedOffsets acceptedLoss() {
        return acceptedLoss;
    }

    public Instant now() {
        return context.now();
    }

    /**
     * Returns every broker that this run has seen. We have to remember them, because Kafka 3.9 does not list brokers
     * that are down.
     */
    public Set<Integer> knownBrokers() {
        return new TreeSet<>(knownBrokers);
    }

    public void rememberBrokers(Set<Integer> ids) {
        knownBrokers.addAll(ids);
    }

    /** Reads the cluster's layout, and remembers its brokers. */
    public ClusterLayout readLayout() {
        ClusterLayout layout = kafka.layout();
        knownBrokers.addAll(layout.knownBrokers());
        return layout;
    }

    /**
     * Whether {@code init} was run instead of {@code migrate}, and no broker has written metadata to the catalogue yet.
     */
    public boolean registeredByMistake() {
        return state.record().registeredAsNew()
                && !store.listing().partitions(clusterId).iterator().hasNext()
                && CutoverMarker.topicMayBeInUse(kafka);
    }

    /**
     * Returns the steps that build the catalogue from the bucket, beginning with the first one that the store's present
     * state needs.
     */
    public String recovery() {
        String first = "";
        if (administration.schema().current() == 0) {
            first = "run 'shelfmark upgrade-schema', ";
        } else if (identity.signOfSecondCluster(context.now()).isPresent()) {
            return "first stop the second cluster that uses this database"
                    + " (docs/guides/clones.md#two-clusters-with-the-same-id), and run the command again";
        } else if (state.stored().filter(now -> now != ClusterState.RECOVERING).isPresent()) {
            first = "make sure that no other cluster with the same id uses this database, pause tiered storage with"
                    + " 'shelfmark state set " + clusterId
                    + " recovering --yes --note recovery', ";
        }
        return first
                + "restart any broker that lacks the plugin with the plugin (the leaders of the affected partitions last),"
                + " and then run 'shelfmark repair --yes'"
                + " with the bucket (" + RECOVERY_GUIDE + ")";
    }

    /** Reads Strimzi's resource as it is now; empty without {@code --strimzi}. */
    public Optional<KafkaResource> readKafkaResource() {
        return Optional.ofNullable(options.strimzi)
                .map(account -> KafkaResource.read(account, context.environment(), clusterId));
    }

    public PartitionKey key(TopicIdPartition partition) {
        return KafkaMapping.key(clusterId, partition);
    }

    public TopicImport.Context forImport() {
        return new TopicImport.Context(clusterId, kafka, store, progress, cancellation);
    }

    /** Reads what the store says about the cluster and its brokers. */
    public ClusterStatus readStatus() {
        return ClusterStatus.read(administration, clusterId, context.now());
    }
}
