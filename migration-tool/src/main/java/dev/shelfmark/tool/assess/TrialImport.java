package dev.shelfmark.tool.assess;

import com.google.common.collect.Sets;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.migrate.importer.EventDecoder;
import dev.shelfmark.tool.migrate.importer.SkippedEvents;
import dev.shelfmark.tool.migrate.importer.TopicImport;
import dev.shelfmark.tool.migrate.preflight.KafkaRules;
import dev.shelfmark.tool.migrate.preflight.MissingOffsets;
import dev.shelfmark.tool.migrate.preflight.Preflight;
import dev.shelfmark.tool.migrate.run.Goal;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.run.MigrationOptions;
import dev.shelfmark.tool.migrate.run.TopicRules;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacles;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cluster.CutoverMarker;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.ClusterLayout;
import dev.shelfmark.tool.support.kafka.MetadataReader;
import dev.shelfmark.tool.support.kafka.MetadataRecord;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.MetadataTopic.Offsets;
import dev.shelfmark.tool.support.kafka.TolerantLeaders;
import dev.shelfmark.tool.support.log.Gap;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;
import org.jspecify.annotations.Nullable;

/** Imports the metadata topic into a scratch store, as {@code migrate} would. Writes nothing to Kafka or to a file. */
public final class TrialImport implements AutoCloseable {

    private static final int NAMED_RECORDS = 100;

    private final Migration run;
    private final SkippedEvents skipped = new SkippedEvents(null);
    private final EventDecoder decoder;
    private final BiConsumer<PartitionKey, SegmentRecord> deleted;
    private final Set<String> unreadable = new LinkedHashSet<>();

    /** Kept between imports, because a new consumer would first have to connect and log in. */
    private @Nullable MetadataReader reader;

    /** The topic's description, with the end offsets that the import has reached; null before the first import. */
    private @Nullable MetadataTopic imported;

    /**
     * Whether records were deleted before the reader got to them, so that events are missing in the middle of the copy.
     */
    private boolean overtaken;

    /**
     * Whether the topic's oldest records were deleted, and we cannot confirm that every log still has its first
     * segment.
     */
    private boolean mayLackOldSegments;

    /**
     * Prepares the import, and registers the cluster in the store.
     *
     * @param scratch an empty store that no broker uses
     * @param deleted receives each segment that the import drops because its deletion has finished
     * @param observer sees each event, in offset order within each metadata partition. After a failed read, it may see
     *     an event twice
     */
    public TrialImport(
            Brokers kafka,
            CatalogueStore scratch,
            ToolContext context,
            ProgressDisplay progress,
            BiConsumer<PartitionKey, SegmentRecord> deleted,
            BiConsumer<MetadataRecord, RemoteLogMetadata> observer) {
        this.run = new Migration(kafka, scratch, scratch.administration(), new MigrationOptions(), progress, context);
        this.decoder = new EventDecoder(this::skip, observer);
        this.deleted = deleted;
        run.state().register();
        // The checks compare a catalogue with the brokers' logs only if the catalogue is the source of truth.
        run.state().move(ClusterState.READY, "a copy in memory");
    }

    private boolean skip(MetadataRecord record) {
        if (CutoverMarker.is(record)) {
            throw alreadyMigrated();
        }
        if (unreadable.size() < NAMED_RECORDS) {
            unreadable.add(record.partition() + ":" + record.offset());
        }
        return true;
    }

    private CommandException alreadyMigrated() {
        return CommandException.refused("cluster " + run.clusterId()
                + " has already been migrated, or began with Shelfmark, so " + MetadataTopic.NAME
                + " is out of date. Give 'shelfmark monitor', 'check', 'explain' or 'topics' the database with"
                + " --config, so that they read the catalogue instead");
    }

    /**
     * Returns the obstacles to a migration that the cluster's layout reveals. Missing Write and Delete ACLs do not
     * count, because the real migration may use a different login.
     *
     * @throws CommandException if the metadata topic cannot be read, or this login lacks DescribeConfigs on a topic in
     *     the layout
     */
    public List<Obstacle> checkLayout(ClusterLayout layout) {
        List<Obstacle> found = new KafkaRules(layout, Goal.CUTOVER, run.options())
                .evaluate().stream()
                        .filter(each ->
                                each.kind() != Obstacle.Kind.NO_WRITE_ACL && each.kind() != Obstacle.Kind.NO_DELETE_ACL)
                        .toList();
        List<Obstacle> fatal = found.stream()
                .filter(each ->
                        Preflight.preventsReading(each) && each.kind() != Obstacle.Kind.PARTITION_WITHOUT_LEADER)
                .toList();
        if (!fatal.isEmpty()) {
            throw fatal.get(0).toFailure(fatal.stream().map(Obstacle::text).collect(Collectors.joining(". Also, ")));
        }
        return found;
    }

    /**
     * Fails if this login cannot read the metadata topic, or if the topic is out of date. Other topics do not matter.
     */
    public void requireReadableTopic(ClusterLayout layout) {
        checkLayout(new ClusterLayout(
                layout.registeredBrokers(),
                layout.metadataTopic().stream().toList(),
                layout.metadataTopicPresence(),
                layout.seesAllTopics()));
        if (run.topic().countMarkers() > 0) {
            throw alreadyMigrated();
        }
    }

    /**
     * Imports the whole topic, and tells the operator that we are working without a database. Call it once, before
     * {@link #catchUp}.
     *
     * @param afterEach runs after each metadata partition, while nothing is being written to the store
     */
    public void importHistory(Runnable afterEach) {
        MetadataTopic topic = run.topic().describe();
        run.progress().startBar(topic.records(), announcement(topic));
        for (Offsets offsets : topic.partitions()) {
            importPartition(topic, offsets, run.progress()::advance);
            afterEach.run();
        }
        run.progress().end();
        imported = topic;
    }

    /** Imports what brokers have written since the last import. */
    public void catchUp() {
        MetadataTopic before = Objects.requireNonNull(imported);
        MetadataTopic grown = reader().withCurrentEnds(before);
        grown.partitions().stream()
                .filter(offsets -> !before.partitions().contains(offsets))
                .forEach(offsets -> importPartition(grown, offsets, records -> {}));
        imported = grown;
    }

    /**
     * For a copy that is kept for long: looks again at the topic's settings, and at any doubt about its beginning. Returns
     * false if the topic was recreated or cut at either end, because the copy then has events that Kafka has lost.
     */
    public boolean refresh() {
        MetadataTopic before = Objects.requireNonNull(imported);
        MetadataTopic now = run.topic().describe();
        Map<Integer, Long> ends = now.ends();
        if (!now.id().equals(before.id())
                || now.removed() != before.removed()
                || before.partitions().stream().anyMatch(old -> ends.getOrDefault(old.partition(), 0L) < old.end())) {
            return false;
        }
        imported = new MetadataTopic(before.id(), before.partitions(), now.settings());
        if (mayLackOldSegments) {
            examineBeginning();
        }
        return true;
    }

    private MetadataReader reader() {
        if (reader == null) {
            reader = run.kafka().metadataTopic().reader();
        }
        return reader;
    }

    /**
     * Tells the operator where the segments come from. For an empty topic we suggest {@code --config}, because a
     * cluster that began with Shelfmark may have an empty topic without a cutover marker.
     */
    private static String announcement(MetadataTopic topic) {
        return "note: working without a database, so the segments come from " + MetadataTopic.NAME + " ("
                + Formats.count(topic.records(), "record") + ")"
                + (topic.removed() > 0 ? ". Older records were deleted from that topic" : "")
                + (topic.records() == 0
                        ? ". If the brokers already run Shelfmark, add --config to read its catalogue"
                        : "");
    }

    /**
     * Imports one metadata partition. If retention overtakes the reader, the import continues at the partition's new
     * start.
     */
    private void importPartition(MetadataTopic topic, Offsets offsets, LongConsumer progress) {
        long start = offsets.start();
        while (start < offsets.end()) {
            MetadataTopic rest = new MetadataTopic(
                    topic.id(), List.of(new Offsets(offsets.partition(), start, offsets.end())), topic.settings());
            try (BulkLoader loader = run.state().claim()) {
                new TopicImport(run.forImport(), loader, rest, decoder, skipped, TopicImport.Limits.DEFAULT)
                        .run(reader(), progress, deleted);
                return;
            } catch (CommandException e) {
                e.rethrowUnlessCausedBy(OffsetOutOfRangeException.class);
                long failedStart = start;
                start = run.topic().describe().partitions().stream()
                        .filter(now -> now.partition() == offsets.partition() && now.start() > failedStart)
                        .findAny()
                        .orElseThrow(() -> e)
                        .start();
                overtaken = true;
            }
        }
    }

    /**
     * Finds out whether it matters that the topic has lost its beginning. A rollback deletes the old records on
     * purpose, after it has written all live segments again. So nothing is missing if every log still has its
     * first segment. A later gap has another cause, because its events would be newer than that segment's.
     */
    public void examineBeginning() {
        if (Objects.requireNonNull(imported).removed() > 0) {
            ClusterLayout layout = run.kafka().layout();
            mayLackOldSegments = !layout.seesAllTopics()
                    || !run.kafka().leaderlessTieredPartitions().isEmpty()
                    || KafkaRules.oldBrokers(run.kafka(), layout).isPresent()
                    || !missingOffsets(Gap::beginsLog).isEmpty();
        }
    }

    /**
     * Returns why the copy may be incomplete because records were deleted from the topic; empty if there is no such
     * doubt. This uses only what the imports and {@link #examineBeginning} have already found out.
     */
    public Optional<String> lostRecords() {
        if (!overtaken && !mayLackOldSegments) {
            return Optional.empty();
        }
        return Optional.of(
                overtaken
                        ? "records of " + MetadataTopic.NAME + " were deleted while this command was reading them"
                        : MetadataTopic.NAME + " has lost its oldest records, so segments that are still needed may be"
                                + " missing from it. Do not delete objects just because this command finds no segment for them");
    }

    /** Returns the number of events that the import skipped, such as the deletion of an unknown segment. */
    public long skippedEvents() {
        return skipped.count();
    }

    /** Returns an obstacle if the imported topic does not keep all records. */
    public Optional<Obstacle> limitedRetention() {
        return Optional.ofNullable(imported).map(MetadataTopic::settings).flatMap(TopicRules::retention);
    }

    /** Returns an obstacle if the import encountered records that cannot be read. */
    public Optional<Obstacle> unreadableRecords() {
        if (unreadable.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(Obstacle.error(
                Obstacle.Kind.UNREADABLE_RECORDS,
                "some records of " + MetadataTopic.NAME + " cannot be read (partition:offset): "
                        + Obstacles.some(unreadable),
                "If a newer version of Kafka wrote them, upgrade Shelfmark. Otherwise, skip each of them"
                        + " with 'shelfmark migrate --skip-record'"));
    }

    /**
     * Returns an obstacle if some tiered offsets have no segment, and further ones if a leader does not tell its
     * offsets. Partitions without a leader are left to {@link #checkLayout}. Every leader must run Kafka 3.9 or newer.
     */
    public List<Obstacle> missingOffsets() {
        return missingOffsets(any -> true);
    }

    private List<Obstacle> missingOffsets(Predicate<Gap> counts) {
        Set<TopicIdPartition> leaderless = run.kafka().leaderlessTieredPartitions();
        TolerantLeaders leaders = new TolerantLeaders(run.kafka());
        List<Gap> gaps = MissingOffsets.find(run, this::catchUp, leaders).stream()
                .filter(counts)
                .toList();
        // A migration also needs the ends of the logs that have no gap. A deleted topic gives no answers either.
        Set<TopicPartition> existing = Sets.difference(run.kafka().tieredPartitions(), leaderless).stream()
                .map(TopicIdPartition::topicPartition)
                .collect(Collectors.toSet());
        leaders.ranges(existing);
        List<Obstacle> obstacles = new ArrayList<>();
        for (String why : leaders.explain(existing::contains)) {
            obstacles.add(Obstacle.error(
                    Obstacle.Kind.PARTITION_WITHOUT_LEADER,
                    "it is unknown whether segments are missing in " + why,
                    "A migration needs an answer for every tiered partition"));
        }
        if (!gaps.isEmpty()) {
            obstacles.add(obstacleOf(gaps));
        }
        return obstacles;
    }

    private static Obstacle obstacleOf(List<Gap> gaps) {
        String ifOnDisk = gaps.stream().anyMatch(gap -> gap.position() == Gap.Position.ON_DISK)
                ? "Some of these records are still on the brokers' disks, until local retention or a restart deletes them. "
                : "";
        return Obstacle.error(
                Obstacle.Kind.MISSING_OFFSETS,
                MissingOffsets.describe(gaps),
                ifOnDisk + "Keep any objects of these offsets, and do not restart brokers. The import that begins a"
                        + " migration says where the records are, and how to save them"
                        + " (docs/guides/blocked-migration.md#records-are-missing)");
    }

    @Override
    public void close() {
        if (reader != null) {
            reader.close();
        }
    }
}
