package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static dev.shelfmark.tool.repair.ModelBucket.FILES;
import static dev.shelfmark.tool.repair.ModelCatalogue.KEY;
import static dev.shelfmark.tool.repair.ModelCatalogue.TOPIC;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StateChangeReason;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.repair.ModelBucket.Upload;
import dev.shelfmark.tool.repair.ModelCatalogue.Backup;
import dev.shelfmark.tool.repair.ModelLog.Message;
import dev.shelfmark.tool.support.kafka.FetchProbe;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * A model of Kafka with one tiered partition, on which the real commands can run. Each event takes a minute, and adds a
 * line to the {@link #story} that a failed test prints. Like Kafka, the leader believes the catalogue's rows.
 */
final class ModelCluster {

    final ModelLog log;
    final ModelBucket bucket;
    final ModelCatalogue catalogue;

    /** A broker's settings, which name the {@link ModelPlugin}. */
    final Path brokerFile;

    private final Shell shell;
    private final StringBuilder story = new StringBuilder();
    private int leader = 1;
    private boolean isTiered = true;

    ModelCluster(Path directory) throws IOException {
        shell = new Shell(directory);
        log = new ModelLog(() -> shell.now);
        bucket = new ModelBucket(directory.resolve("bucket"));
        catalogue = new ModelCatalogue(shell);
        brokerFile = Files.write(
                directory.resolve("broker.properties"),
                List.of(
                        "remote.log.storage.manager.class.name=" + ModelPlugin.class.getName(),
                        "rsm.config.directory=" + bucket.directory));
    }

    ModelReads reads() {
        return new ModelReads(log, bucket, catalogue);
    }

    /** A day without trouble. Producers carry on even while tiered storage is paused. */
    void carryOnForADay() {
        boolean isWorking = isTiered && !catalogue.isPaused();
        produce(10);
        if (isWorking) {
            upload(log.firstUntiered, log.end() - 1);
        }
        letADayPass();
        if (isWorking) {
            applyRetention();
            dueForDeletion().forEach(upload -> delete(upload, FILES));
            // Kafka repeats an unfinished deletion wherever the segment lies in the log.
            uploadsWhoseRow(row -> row.state() == DELETE_SEGMENT_STARTED).forEach(upload -> delete(upload, FILES));
        }
    }

    // Producers and uploads

    void produce(int records) {
        IntStream.range(0, records).forEach(unused -> log.append());
        tell("the log grows to " + log.end() + " records");
    }

    Upload upload(int first, int last) {
        Upload upload = writeObjects(first, last, FILES.size());
        report(upload, COPY_SEGMENT_FINISHED, null);
        log.firstUntiered = last + 1;
        tell(upload + " is uploaded");
        return upload;
    }

    /** The upload is never reported as finished, even if it gets as far as writing all objects. */
    Upload failToUpload(int first, int last, int objects) {
        Upload upload = writeObjects(first, last, objects);
        tell("the upload of " + upload + " fails after " + objects + " objects");
        return upload;
    }

    private Upload writeObjects(int first, int last, int objects) {
        List<Message> records = log.records(first, last + 1);
        // Ids are repeatable, but their order says nothing about the order of the uploads.
        UUID id = UUID.nameUUIDFromBytes((shell.now + " " + last).getBytes(StandardCharsets.UTF_8));
        SegmentRecord segment = SegmentRecord.builder(id, first, last, epochsOf(records))
                .maxTimestampMs(records.get(records.size() - 1).produced().toEpochMilli())
                .sizeInBytes(records.size() * ModelLog.RECORD_BYTES)
                .txnIndexEmpty(last % 2 == 0)
                .brokerId(leader)
                .eventTimestampMs(shell.now.toEpochMilli())
                .build();
        catalogue.report(new MetadataEvent.AddSegment(segment));
        Upload upload = bucket.begin(segment, records);
        FILES.subList(0, objects).forEach(upload::write);
        return upload;
    }

    /** Every third leader epoch follows an epoch without records. */
    private static LeaderEpochs epochsOf(List<Message> records) {
        NavigableMap<Integer, Long> starts = new TreeMap<>();
        for (Message message : records) {
            starts.putIfAbsent(message.epoch(), (long) message.offset());
            if (message.epoch() % 3 == 0 && starts.size() > 1) {
                starts.putIfAbsent(message.epoch() - 1, (long) message.offset());
            }
        }
        return LeaderEpochs.of(starts);
    }

    // Leaders

    void changeLeader() {
        elect(log.records(0, log.end()));
    }

    /** Elects a replica with these records. The election is unclean unless they are all records of the log. */
    void elect(List<Message> replica) {
        int shared = (int) replica.stream().filter(log::contains).count();
        log.continueWith(replica);
        log.localStart = Math.min(log.localStart, Math.max(log.start, startOfSegmentWith(shared)));
        leader = leader % 3 + 1;
        findFirstUntiered();
        tell("epoch " + log.epoch + " begins at offset " + log.end() + ", and shares " + shared
                + " records with the last");
    }

    /** All replicas return with empty disks, so the log begins again at offset 0, in a new epoch. */
    void emptyDisks() {
        tell("all disks are emptied");
        log.forgetOffsets();
        elect(List.of());
    }

    /** A replica that is behind has not closed its last segment, and so has all of that segment on disk. */
    private int startOfSegmentWith(int offset) {
        return bucket.uploads.stream()
                .filter(upload -> upload.segment.holds(offset))
                .mapToInt(upload -> upload.records.get(0).offset())
                .max()
                .orElse(offset);
    }

    private void findFirstUntiered() {
        log.firstUntiered = firstUntieredOfNextLeader();
    }

    /** A new leader takes the catalogue's highest offsets for tiered, as far as its log has their epochs. */
    int firstUntieredOfNextLeader() {
        Map<Integer, Long> highest = catalogue.backup().summary().highestOffsets();
        return log.records(log.localStart, log.end()).stream()
                .filter(message -> isTiered && message.offset() <= highest.getOrDefault(message.epoch(), -1L))
                .mapToInt(message -> message.offset() + 1)
                .max()
                .orElse(log.localStart);
    }

    /** A new leader starts the log at the first row with one of its epochs, even if earlier rows were lost. */
    void moveLogStartToFirstRow() {
        Set<Integer> epochs =
                log.records(log.start, log.end()).stream().map(Message::epoch).collect(Collectors.toSet());
        long first = catalogue.backup().rows().values().stream()
                .filter(row -> row.state().live())
                .filter(row -> !Collections.disjoint(row.leaderEpochs().toMap().keySet(), epochs))
                .mapToLong(SegmentRecord::startOffset)
                .reduce(log.localStart, Math::min);
        log.start = Math.max(log.start, (int) first);
        tell("the leader finds the log start offset " + log.start);
    }

    // Deletions

    void applyLocalRetention() {
        log.localStart = log.firstUntiered;
        tell("the leader's disk begins at offset " + log.localStart);
    }

    void applyRetention() {
        for (Upload upload : uploadsWhoseRow(SegmentRecord::finished)) {
            Message last = upload.records.get(upload.records.size() - 1);
            if (log.contains(last) && log.hasExpired(last)) {
                deleteRecordsBefore(last.offset() + 1);
            }
        }
    }

    /**
     * Whether retention would delete a record. Kafka adds up the sizes of segments, so records that two of them share count
     * twice. The plugin hides a segment from that sum only if it is a second copy as a whole.
     */
    boolean wouldExpire(Message message) {
        // An intact segment that has lost its row counts too, because a repair brings it back.
        List<Upload> later = Stream.concat(
                        uploadsWhoseRow(SegmentRecord::finished).stream(),
                        bucket.uploads.stream().filter(upload -> upload.isIntact() && !upload.isCondemned))
                .filter(upload ->
                        upload.segment.startOffset() > message.offset() && upload.segment.endOffset() < log.localStart)
                .toList();
        long remoteRecords = later.stream()
                .filter(upload -> upload.records.stream().allMatch(log::contains))
                .map(upload -> upload.records)
                .distinct()
                .filter(records -> later.stream()
                        .noneMatch(
                                other -> other.records.size() > records.size() && other.records.containsAll(records)))
                .mapToLong(List::size)
                .sum();
        long bytes = (remoteRecords + log.end() - log.localStart) * ModelLog.RECORD_BYTES;
        return log.hasExpired(message)
                || (message.offset() < log.localStart && log.retentionBytes >= 0 && bytes >= log.retentionBytes);
    }

    void deleteRecordsBefore(int offset) {
        log.giveUpBefore(offset);
        tell("the records before offset " + offset + " are given up");
    }

    /** The segments that the leader deletes next. */
    List<Upload> dueForDeletion() {
        return uploadsWhoseRow(row -> row.state().live() && (!isTiered || row.endOffset() < log.start));
    }

    /** Deletes these objects of a segment. The deletion stays unfinished unless they are all of its objects. */
    void delete(Upload upload, List<String> files) {
        StateChangeReason reason = isTiered ? null : StateChangeReason.TOPIC_DELETION;
        report(upload, DELETE_SEGMENT_STARTED, reason);
        upload.isCondemned = true;
        upload.hasOutlivedTiering |= !isTiered && !files.containsAll(FILES);
        files.forEach(upload::delete);
        if (files.containsAll(FILES)) {
            report(upload, DELETE_SEGMENT_FINISHED, reason);
        }
        tell("the leader deletes " + files + " of " + upload);
    }

    void purgeDeletedRows() {
        catalogue.edit(rows -> rows.values().removeIf(row -> !row.state().live() && !row.isGivenUpGap()));
        tell("the rows of deleted segments are purged");
    }

    boolean isTiered() {
        return isTiered;
    }

    /** Gives up the records that are only in the bucket, and makes all segments {@link #dueForDeletion}. */
    void turnTieringOff() {
        isTiered = false;
        log.giveUpTieredRecords();
        tell("tiering is turned off, and the log starts at offset " + log.start);
    }

    void turnTieringOn() {
        isTiered = true;
        findFirstUntiered();
        tell("tiering is on, and continues at offset " + log.firstUntiered);
    }

    // Accidents

    void loseRow(Upload upload) {
        catalogue.edit(rows -> rows.remove(upload.id()));
        tell(upload + " loses its row");
    }

    void falsifyState(Upload upload, SegmentState state) {
        catalogue.edit(rows -> rows.computeIfPresent(
                upload.id(), (id, row) -> row.toBuilder().state(state).build()));
        upload.isCondemned |= state.inDeletion() && catalogue.row(upload.id()).isPresent();
        tell("the row of " + upload + " wrongly says " + state);
    }

    void falsifyEndOffset(Upload upload, long end) {
        catalogue.edit(rows -> rows.computeIfPresent(
                upload.id(),
                (id, row) -> SegmentRecord.builder(id, row.startOffset(), end, row.leaderEpochs())
                        .state(row.state())
                        .maxTimestampMs(row.maxTimestampMs())
                        .sizeInBytes(row.sizeInBytes())
                        .customMetadata(row.customMetadata())
                        .brokerId(row.brokerId())
                        .eventTimestampMs(row.eventTimestampMs())
                        .version(row.version())
                        .finishedVersion(row.finishedVersion())
                        .build()));
        tell("the row of " + upload + " wrongly ends at offset " + end);
    }

    void loseObjects(Upload upload, List<String> files) {
        files.forEach(upload::delete);
        tell(upload + " loses " + files);
    }

    void returnObjects(Upload upload) {
        FILES.forEach(upload::write);
        tell("the objects of " + upload + " are back");
    }

    void truncateObject(Upload upload, String file) {
        upload.truncate(file);
        tell("the " + file + " of " + upload + " is truncated");
    }

    void lock() {
        catalogue.lock();
        tell("a repair locks the partition, and is killed");
    }

    void restore(Backup backup, ClusterState state) {
        catalogue.restore(backup, state);
        tell("a backup with " + backup.rows().size() + " rows is restored, and the cluster is " + state);
    }

    // Commands

    Result run(String command) {
        showLogToCommands();
        catalogue.heartbeat();
        return runWithoutBrokers(command + " --bootstrap-server broker:9092");
    }

    Result runWithoutBrokers(String command) {
        return shell.runConfigured(
                command.replace(" --trust-bucket", "") + " --output json --each --requests 1 --trust-bucket",
                "--bucket=" + bucket.directory,
                "--aiven-custom-metadata=" + (bucket.hasCustomMetadata ? "REMOTE_SIZE,OBJECT_KEY" : "none"));
    }

    private void showLogToCommands() {
        TopicPartition partition = new TopicPartition(TOPIC, KEY.partition());
        TopicInfo topic = MemoryBrokers.tiered(
                TOPIC,
                "remote.storage.enable=" + isTiered,
                "retention.ms=" + log.retentionMs,
                "retention.bytes=" + log.retentionBytes);
        long bytes = (long) (log.end() - log.localStart) * ModelLog.RECORD_BYTES;
        MemoryBrokers brokers = new MemoryBrokers(Shell.CLUSTER, 1);
        brokers.leader = leader;
        brokers.putLog(
                new TopicIdPartition(KafkaMapping.uuid(KEY.topicId()), partition),
                new PartitionLog(
                        partition,
                        topic,
                        leader,
                        log.start,
                        log.localStart,
                        log.end(),
                        log.end(),
                        OptionalLong.of(bytes),
                        OptionalLong.of(-1)));
        brokers.logRanges.put(partition, new LogRange(log.start, log.epochAt(log.start), log.end()));
        brokers.latestTiered.put(partition, log.firstUntiered - 1L);
        IntStream.range(0, log.epoch).forEach(epoch -> brokers.epochEnds.put(epoch, (long) log.endOfEpoch(epoch)));
        ModelReads reads = reads();
        boolean isPaused = catalogue.isPaused();
        brokers.firstOffsetInASegment = reads.firstOffsetWithRow(log.start).orElse(log.localStart);
        brokers.fetchResults = offset -> {
            brokers.passesTo = reads.firstOffsetWithRow((int) offset).orElse(log.end());
            boolean isRemote = log.start <= offset && offset < log.localStart;
            return isPaused && isRemote ? FetchProbe.Result.UNKNOWN : reads.fetch((int) offset);
        };
        shell.brokers = brokers;
        shell.hideMetadataTopic();
    }

    // Bookkeeping

    List<Upload> uploadsWhoseRow(Predicate<SegmentRecord> condition) {
        return bucket.uploads.stream()
                .filter(upload -> catalogue.row(upload.id()).filter(condition).isPresent())
                .toList();
    }

    private void report(Upload upload, SegmentState state, @Nullable StateChangeReason reason) {
        catalogue.report(new MetadataEvent.UpdateSegment(
                upload.id(), state, upload.customMetadata(), leader, shell.now.toEpochMilli(), reason));
    }

    void letADayPass() {
        shell.now = shell.now.plus(Duration.ofDays(1));
        tell("a day passes");
    }

    void tell(String event) {
        shell.now = shell.now.plus(Duration.ofMinutes(1));
        story.append(event).append('\n');
    }

    String story() {
        return story.toString();
    }
}
