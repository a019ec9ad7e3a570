package dev.shelfmark.tool.migrate;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.admin.StoreAdministration.SchemaStatus;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cluster.ClusterRecords;
import dev.shelfmark.tool.support.cluster.Coverage;
import dev.shelfmark.tool.support.cluster.CutoverMarker;
import dev.shelfmark.tool.support.cluster.QuarantineStatus;
import dev.shelfmark.tool.support.cluster.Refusals;
import dev.shelfmark.tool.support.cluster.StateMeaning;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.ClusterLayout;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;

/**
 * One run of {@code migrate} or {@code rollback}: both sides of the cluster, and the revision of its record on which
 * the run acts. Whoever changes the record ends every other run, at that run's next write.
 */
final class Migration {
    /** The way out wherever metadata is missing but the objects are not. */
    static final String RECOVERY = "'shelfmark repair --bucket' brings back every segment whose objects exist"
            + " (docs/migration.md#metadata-is-missing)";

    /** The pause between two polls. */
    static final Duration POLL = Duration.ofMillis(200);

    final Brokers kafka;
    final CatalogueStore store;
    final StoreAdministration administration;
    final MigrationOptions options;
    final ProgressDisplay progress;
    final String clusterId;

    /** The brokers that were registered or had a replica when this run looked. */
    final Set<Integer> knownBrokers = new TreeSet<>();

    final ToolContext context;
    private final ClusterRecords records;
    private @Nullable ClusterRecord record;
    private @Nullable Deadline deadline;

    Migration(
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
        this.records = new ClusterRecords(administration, context.clock(), context.user());
    }

    /** Fails if the store's schema is older than this build needs, or brokers refuse the catalogue. */
    void requireUsableStore() {
        SchemaStatus schema = administration.schema();
        Optional<Obstacle> obstacle =
                schema.pending().isEmpty() ? refusalOfBrokers() : Optional.of(Preflight.outdated(schema));
        Obstacles.requireNone(obstacle.stream().toList(), progress);
    }

    Optional<Obstacle> refusalOfBrokers() {
        return Refusals.read(administration, clusterId, context.now(), kafka).ofCatalogue().stream()
                .findFirst()
                .or(() -> administration
                        .cluster(clusterId)
                        .filter(cluster -> cluster.state() == ClusterState.READY)
                        .flatMap(ready ->
                                QuarantineStatus.read(administration, clusterId).describeQuarantines(store.listing())))
                .map(refusal -> Obstacle.error(Obstacle.Kind.CATALOGUE_REFUSED, refusal, RECOVERY));
    }

    /** Fails unless this login may change clusters' records. Changes nothing: no record precedes this revision. */
    void tryOwnersPrivileges() {
        Optional<ClusterRecord> unused =
                records.put(clusterId, ClusterState.IMPORTING, CatalogueCondition.ORDINARY, Long.MAX_VALUE, "");
    }

    /** Reads the cluster's layout, and remembers its brokers. */
    ClusterLayout readLayout() {
        ClusterLayout layout = kafka.layout();
        knownBrokers.addAll(layout.knownBrokers());
        return layout;
    }

    /** Returns the cluster's state; empty if the store, which must have a schema, has no record of the cluster. */
    Optional<ClusterState> storedState() {
        return records.find(clusterId).map(ClusterRecord::state);
    }

    /** Registers the cluster as importing. */
    void register() {
        boolean unused = records.registerIfUnknown(
                clusterId, ClusterState.IMPORTING, CatalogueCondition.ORDINARY, "shelfmark migrate");
    }

    /** The cluster's record as this run first read it, or last wrote it. */
    ClusterRecord record() {
        if (record == null) {
            record = records.get(clusterId);
        }
        return record;
    }

    /** Writes the record's next revision, unless someone else has. */
    void move(ClusterState to, String note) {
        move(to, record().condition().afterOtherChange(), note);
    }

    /** Same as {@link #move(ClusterState, String)}, with a condition of the caller's choice. */
    void move(ClusterState to, CatalogueCondition condition, String note) {
        requireUnchangedRecord();
        record = records.put(clusterId, to, condition, record().revision() + 1, note)
                .orElseThrow(() -> changedMeanwhile(records.get(clusterId)));
    }

    /**
     * Fails if the record has changed. Call it before each write to the topic. The revision alone does not tell: after a
     * failover has lost it, another run can write the same one.
     */
    void requireUnchangedRecord() {
        ClusterRecord own = record();
        ClusterRecord stored = records.get(clusterId);
        if (!stored.equals(own)) {
            throw changedMeanwhile(stored);
        }
    }

    private CommandException changedMeanwhile(ClusterRecord stored) {
        String what = stored.revision() > record().revision()
                ? "someone else changed the cluster's record meanwhile: "
                : "the database has lost a change of the cluster's record, as in a failover: ";
        return CommandException.refused(what + describe(stored) + "; 'shelfmark state' shows the next step");
    }

    /** Gives the brokers the long lease again if the record says that a rollback is being prepared. That ends the rollback. */
    void restoreLongLease(String note) {
        if (record().preparingRollback()) {
            move(ClusterState.READY, note);
            progress.line("the cluster stays ready, and its brokers outlast an outage of the database as before");
        }
    }

    /** The failure for a state from which this command cannot begin. */
    CommandException wrongState() {
        return CommandException.refused(describe(record()) + "; 'shelfmark state' shows the next step");
    }

    static String describe(ClusterRecord record) {
        return "cluster " + record.clusterId() + " is " + StateMeaning.name(record.state())
                + (record.state() == ClusterState.BRIDGED ? " (rolled back)" : "") + " since "
                + Formats.time(record.changedAt()) + ", by " + record.changedBy();
    }

    /** Whether {@code init} was run in the place of {@code migrate}, and no broker has used the catalogue yet. */
    boolean registeredByMistake() {
        return record().registeredAsNew()
                && kafka.metadataTopic().filter(topic -> topic.records() > 0).isPresent()
                && !store.listing().partitions(clusterId).iterator().hasNext();
    }

    PartitionKey key(TopicIdPartition partition) {
        return KafkaMapping.key(clusterId, partition);
    }

    /** Limits what follows, calls to Kafka included. */
    Deadline endIn(Duration limit) {
        Deadline end = Deadline.in(limit);
        deadline = end;
        kafka.endBy(end);
        return end;
    }

    boolean stopped() {
        return context.stopped().getAsBoolean() || Thread.currentThread().isInterrupted();
    }

    /** Fails if the command was asked to stop, or the cluster has drained for too long. */
    void checkCancelled() {
        if (stopped() || (deadline != null && deadline.passed())) {
            throw CommandException.refused(
                    stopped()
                            ? "stopped; run the same command again to continue"
                            : "the deadline of " + options.deadline().toSeconds()
                                    + " s passed; give a longer --deadline");
        }
    }

    /** Sleeps, and fails as soon as {@link #checkCancelled} does. */
    void pause(Duration length) {
        Deadline.in(deadline == null ? length : deadline.left(length)).await(this::stopped);
        checkCancelled();
    }

    /** Whether a failure of the store or of Kafka may pass by itself. */
    static boolean isRetriable(RuntimeException failure) {
        return failure instanceof StoreException.Unavailable
                || failure instanceof StoreException.OutcomeUnknown
                || failure.getCause() instanceof RetriableException;
    }

    /** Describes the metadata topic. Fails if it is missing or compacted. */
    MetadataTopic topic() {
        MetadataTopic topic = kafka.metadataTopic()
                .orElseThrow(() -> CommandException.refused(
                        "the cluster has no topic " + MetadataTopic.NAME + " any more; run the same command again"));
        refuse(KafkaRules.compaction(topic.settings()));
        return topic;
    }

    /** Fails unless the metadata topic accepts and keeps all records. Its settings may change while brokers are restarted. */
    void requireUsableTopic() {
        TopicInfo settings = topic().settings();
        refuse(KafkaRules.retention(settings));
        refuse(KafkaRules.messageSize(settings));
    }

    private static void refuse(Optional<Obstacle> obstacle) {
        if (obstacle.isPresent()) {
            throw CommandException.refused(obstacle.get().text());
        }
    }

    /** Creates the metadata topic of a ready cluster that has none, if the operator has said how. */
    void createTopicIfAsked() {
        Integer partitions = options.createTopic;
        if (partitions == null || kafka.hasMetadataTopic()) {
            return;
        }
        CutoverMarker.createTopic(kafka, partitions, this::checkCancelled);
    }

    /** Counts the partitions that end with a cutover marker. */
    int countMarkers() {
        return CutoverMarker.count(kafka, topic());
    }

    /** Appends a cutover marker to each partition, and returns the offset after it by partition. */
    Map<Integer, Long> putMarkers() {
        CutoverMarker.put(kafka, topic(), this::requireUnchangedRecord);
        return topic().ends();
    }

    /** Returns the obstacle that a cutover marker is for an import. */
    Obstacle outdatedTopic() {
        return Obstacle.error(
                Obstacle.Kind.TOPIC_FENCED,
                "cluster " + clusterId + " was migrated before: " + MetadataTopic.NAME
                        + " is marked as out of date, and lacks what was tiered since",
                "If this database is another one or an older copy, check --config. If the catalogue is gone, "
                        + RECOVERY);
    }

    /** Claims the right to import in the present state. */
    BulkLoader claim() {
        return records.claim(clusterId, record().state(), progress::line, this::checkCancelled);
    }

    /**
     * Fails if brokers have offsets in the remote storage only for which the catalogue has no segment, beyond what the
     * operator accepts.
     *
     * @param catchUp brings in what brokers have tiered meanwhile; only what is missing before and after it counts
     */
    void requireCoverage(Runnable catchUp) {
        Optional<Obstacle> missing = missingOffsets(catchUp);
        refuse(missing.filter(Obstacle::blocks));
        missing.ifPresent(accepted -> progress.line("warning  " + accepted.text()));
    }

    /** Returns what {@link #requireCoverage} refuses, or as a warning what the operator has accepted. */
    Optional<Obstacle> missingOffsets(Runnable catchUp) {
        Map<TopicIdPartition, Long> lastMissing = new HashMap<>();
        Coverage.gaps(kafka, store).forEach(gap -> lastMissing.merge(gap.partition(), gap.end(), Math::max));
        if (lastMissing.isEmpty()) {
            return Optional.empty();
        }
        catchUp.run();
        List<Coverage.Gap> gaps = Coverage.gaps(kafka, store).stream()
                .filter(gap -> gap.start() <= lastMissing.getOrDefault(gap.partition(), -1L))
                .toList();
        if (gaps.isEmpty()) {
            return Optional.empty();
        }
        long offsets =
                gaps.stream().mapToLong(gap -> gap.end() - gap.start() + 1).sum();
        String missing = "no segment is known for " + offsets + " tiered offsets: " + Coverage.describe(gaps);
        if (offsets <= options.acceptedMissing) {
            return Optional.of(Obstacle.warning(Obstacle.Kind.MISSING_OFFSETS, missing, "You have accepted that"));
        }
        return Optional.of(Obstacle.error(
                Obstacle.Kind.MISSING_OFFSETS,
                missing,
                "Restart no broker yet: " + RECOVERY + ". To continue without them, add --accept-missing-offsets "
                        + offsets));
    }
}
