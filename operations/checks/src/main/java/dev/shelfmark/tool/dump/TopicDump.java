package dev.shelfmark.tool.dump;

import com.google.common.base.Suppliers;
import com.google.common.collect.Iterables;
import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.storage.reader.OffsetRange;
import dev.shelfmark.tool.storage.reader.ReconstructedLog;
import dev.shelfmark.tool.storage.reader.RecordSelection;
import dev.shelfmark.tool.storage.reader.RemoteStorage;
import dev.shelfmark.tool.storage.reader.SuccessiveLogs;
import dev.shelfmark.tool.storage.reader.TieredLogReader;
import dev.shelfmark.tool.storage.reader.TopicRows;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.TolerantLeaders;
import dev.shelfmark.tool.support.kafka.TopicStatus;
import dev.shelfmark.tool.support.log.EarlierLog;
import dev.shelfmark.tool.support.log.GivenUpGaps;
import dev.shelfmark.tool.support.log.LeaderLog;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.Record;

/** Prints the selected tiered records of one topic, partition by partition. */
final class TopicDump {
    private static final String WITHOUT_BROKERS =
            ". With a catalogue, --bootstrap-server none prints all tiered records, including any that were removed with delete-records";

    private final CatalogueListing listing;
    private final RemoteStorage storage;
    private final RecordSelection selection;
    private final RecordPrinter printer;
    private final ToolContext context;
    private final Consumer<String> differences;
    private final Consumer<String> notes;
    private final Consumer<String> untiered;

    /**
     * @param differences receives each reason why the output may differ from what a consumer gets
     * @param notes receives the record whose timestamp has ended a partition's output, and the earlier logs that are left out
     * @param untiered receives each partition whose selection goes beyond its tiered records, with the offset where they end
     */
    TopicDump(
            CatalogueListing listing,
            RemoteStorage storage,
            RecordSelection selection,
            RecordPrinter printer,
            ToolContext context,
            Consumer<String> differences,
            Consumer<String> notes,
            Consumer<String> untiered) {
        this.listing = listing;
        this.storage = storage;
        this.selection = selection;
        this.printer = printer;
        this.context = context;
        this.differences = differences;
        this.notes = notes;
        this.untiered = untiered;
    }

    /** Prints whatever the rows say is in the log. */
    void printAllSegments(List<ListedPartition> partitions) {
        for (ListedPartition partition : partitions) {
            List<SuccessiveLogs.Log> logs = TopicRows.logs(listing, partition.key(), TopicRows.live(listing, partition))
                    .notServed(SegmentRecord::finished);
            if (!logs.isEmpty()) {
                int newest = logs.size() - 1;
                ReconstructedLog log = new ReconstructedLog(logs.get(newest).rows(), 0);
                print(partition, log, reader -> List.of(), gaps -> gaps.offsetsBetween(log.segments()));
                noteEarlier(partition, logs.subList(0, newest));
            }
        }
    }

    /**
     * Prints what the leaders serve. A partition whose leader does not answer is left out, because an operator who names the
     * brokers expects to see no deleted records.
     */
    void printAsConsumer(List<ListedPartition> listed, PartitionFilter filter, Brokers brokers) {
        ListedPartition any = listed.get(0);
        Uuid topicId = KafkaMapping.uuid(any.key().topicId());
        TopicStatus status = brokers.topicStatus(topicId, any.topicName());
        if (status.presence() != TopicStatus.Presence.PRESENT) {
            differences.accept("the brokers do not show this topic, so a consumer would get none of its records"
                    + WITHOUT_BROKERS);
            printAllSegments(listed);
            return;
        }
        Map<TopicPartition, ListedPartition> partitions =
                withUnlisted(listed, status.leaders().keySet(), filter);
        TolerantLeaders leaders = new TolerantLeaders(brokers);
        Map<TopicPartition, Answer<LeaderLog>> logs = LeaderLog.ask(leaders, partitions.keySet());
        leaders.explain(all -> true).forEach(why -> differences.accept("left out " + why + WITHOUT_BROKERS));
        partitions.keySet().removeIf(leaders::isUnanswered);
        GapsAtEnds ends = new GapsAtEnds(leaders, partitions.keySet(), differences);
        partitions.forEach((name, partition) -> {
            List<SegmentRecord> rows = TopicRows.live(listing, partition);
            Answer<LeaderLog> current = Objects.requireNonNull(logs.get(name))
                    .flatMap(log -> rows.stream()
                                    .anyMatch(row ->
                                            log.predates(row.leaderEpochs().lastEpoch(), row.endOffset()))
                            ? LeaderLog.ask(leaders, name)
                            : Answer.of(log));
            current.unknown()
                    .ifPresent(unknown ->
                            differences.accept("left out " + name + ", because " + unknown.why() + WITHOUT_BROKERS));
            current.known().ifPresent(log -> {
                print(
                        partition,
                        new ReconstructedLog(rows, log),
                        reader -> ends.of(name, log.start(), reader),
                        gaps -> gaps.offsetsIn(log));
                SuccessiveLogs all = rows.stream().anyMatch(EarlierLog.mayHave(log))
                        ? SuccessiveLogs.of(TopicRows.withDeleted(listing, partition.key(), rows))
                        : TopicRows.logs(listing, partition.key(), rows);
                noteEarlier(partition, all.servedBy(log).notServed(SegmentRecord::finished));
            });
        });
    }

    /** A consumer would not get these records either, so they do not change the exit code. */
    private void noteEarlier(ListedPartition partition, List<SuccessiveLogs.Log> logs) {
        for (SuccessiveLogs.Log log : logs) {
            notes.accept(partition.topicName() + "-" + partition.key().partition() + " has started again, and the"
                    + " offsets " + log.offsets() + " of an earlier log are not printed. 'shelfmark restore topic'"
                    + " copies them into a new topic (" + EarlierLog.GUIDE + ")");
        }
    }

    /** Adds the partitions of which the catalogue has no trace, because they may have lost all of their rows. */
    private static Map<TopicPartition, ListedPartition> withUnlisted(
            List<ListedPartition> listed, Set<Integer> numbers, PartitionFilter filter) {
        String topic = listed.get(0).topicName();
        PartitionKey any = listed.get(0).key();
        Map<TopicPartition, ListedPartition> all = new TreeMap<>(Comparator.comparingInt(TopicPartition::partition));
        for (int number : numbers) {
            PartitionKey key = new PartitionKey(any.clusterId(), any.topicId(), number);
            if (filter.selects(key, topic)) {
                all.put(
                        new TopicPartition(topic, number),
                        new ListedPartition(key, topic, 0, 0, PartitionDeletion.NONE));
            }
        }
        listed.forEach(
                partition -> all.put(new TopicPartition(topic, partition.key().partition()), partition));
        return all;
    }

    private void print(
            ListedPartition partition,
            ReconstructedLog log,
            Function<TieredLogReader, List<OffsetRange>> gapsAtEnds,
            Function<GivenUpGaps, RangeSet<Long>> ofThisLog) {
        String name = partition.topicName() + "-" + partition.key().partition();
        try (TieredLogReader reader =
                new TieredLogReader(storage, partition, log.slices(), selection, context::requireRunning)) {
            for (Record record = reader.next(); record != null; record = reader.next()) {
                printer.print(partition, record);
            }
            reader.openTransactions()
                    .forEach(
                            (producer, offsets) -> differences.accept(
                                    "the records of producer " + producer + " within offsets " + offsets + " of " + name
                                            + " are left out, because their transaction does not end in the remote storage. Run the command again once its end is tiered, or add --isolation-level read_uncommitted to print them"));
            Supplier<RangeSet<Long>> givenUp =
                    Suppliers.memoize(() -> ofThisLog.apply(GivenUpGaps.read(listing, partition.key())));
            for (OffsetRange offsets : Iterables.concat(reader.gaps(), gapsAtEnds.apply(reader))) {
                boolean isPassed =
                        log.slices().stream().anyMatch(slice -> slice.offsets().start() >= offsets.end());
                if (isPassed && givenUp.get().encloses(Range.closedOpen(offsets.start(), offsets.end()))) {
                    notes.accept("offsets " + offsets + " of " + name + " were given up, so consumers pass them too");
                } else {
                    differences.accept(
                            "no segment holds offsets " + offsets + " of " + name + "; run 'shelfmark check'");
                }
            }
            noteEnd(name, reader);
        }
    }

    private void noteEnd(String name, TieredLogReader reader) {
        reader.tooRecent()
                .ifPresent(record -> notes.accept("the output of " + name + " ends before offset " + record.offset()
                        + ", which is dated " + Formats.time(Instant.ofEpochMilli(record.timestampMs()))
                        + ". If older records may follow, go on with --from-offset " + (record.offset() + 1)));
        reader.untiered().ifPresent(rest -> untiered.accept(name + " from offset " + rest.start()));
    }
}
