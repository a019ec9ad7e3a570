package dev.shelfmark.tool.dump;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.common.math.LongMath;
import dev.shelfmark.audit.internal.Values;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.storage.reader.OffsetRange;
import dev.shelfmark.tool.storage.reader.PluginOptions;
import dev.shelfmark.tool.storage.reader.ReconstructedLog;
import dev.shelfmark.tool.storage.reader.RecordSelection;
import dev.shelfmark.tool.storage.reader.RemoteStorage;
import dev.shelfmark.tool.storage.reader.TieredLogReader;
import dev.shelfmark.tool.storage.reader.TopicRows;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.listing.CatalogueReader;
import dev.shelfmark.tool.support.listing.InspectCommand;
import dev.shelfmark.tool.support.listing.TopicPresence;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark dump}: prints the tiered records of a topic. */
@Command(
        name = "dump",
        description = {
            "Prints the tiered records of one topic as JSON lines, partition by partition. The"
                    + " records are read through the storage plugin, so the brokers do not have to be running."
                    + " Records that have not been tiered yet are not included.",
            "If no store is configured, the command finds the segments in __remote_log_metadata. It"
                    + " then needs the brokers, but no database.",
            "This command is read-only. It needs the storage plugin's credentials and keys and, with"
                    + " a store, the auditor's privileges. Note that Kafka's ACLs do not apply to these reads."
                    + " See docs/guides/reading.md."
        },
        footer = {
            "",
            "Example: as Kafka's user, with the broker's login and storage plugin",
            "  sudo -u kafka shelfmark dump --config /etc/kafka/server.properties \\",
            "      --topic orders --partition 7 --from-offset 84213 --to-offset 84300"
        })
public final class DumpCommand extends InspectCommand {

    @Option(names = "--from-offset", paramLabel = "N", description = "Start at this offset.")
    private long fromOffset;

    @Option(names = "--to-offset", paramLabel = "N", description = "Stop after this offset.")
    private long toOffset = Long.MAX_VALUE;

    @Option(
            names = "--since",
            paramLabel = "TIME",
            description = "Start at the first record at or after this time, such as 2026-05-03T10:00:00Z, or 2d"
                    + " for two days ago.")
    private @Nullable Instant fromTime;

    @Option(names = "--until", paramLabel = "TIME", description = "Stop before the first record at or after this time.")
    private @Nullable Instant toTime;

    @Option(
            names = "--isolation-level",
            paramLabel = "LEVEL",
            description = "read_committed (the default), or read_uncommitted to include aborted and open transactions.")
    private IsolationLevel isolation = IsolationLevel.READ_COMMITTED;

    @Option(
            names = "--encoding",
            paramLabel = "FORM",
            description = "How to print keys, values and header values: text (the default), which requires"
                    + " UTF-8, or base64.")
    private RecordPrinter.Encoding encoding = RecordPrinter.Encoding.TEXT;

    @Mixin
    private final PluginOptions plugin = new PluginOptions();

    @Override
    protected void run(CatalogueReader catalogue) {
        RecordSelection selection = selection();
        List<ListedPartition> partitions = partitionsOfOneTopic(catalogue);
        RecordPrinter printer = new RecordPrinter(out(), encoding);
        Brokers cluster = brokers();
        try {
            TopicPresence presence = TopicPresence.ask(
                    cluster, partitions.stream().map(Values::partition).toList());
            if (cluster != null && presence.isPresent(Values.partition(partitions.get(0)))) {
                Map<ListedPartition, Long> logStarts = logStarts(presence, partitions);
                GapsAtEnds ends = new GapsAtEnds(cluster, logStarts.keySet(), err()::note);
                print(catalogue, logStarts, ends, selection, printer);
            } else {
                err().note("the log start offset is unknown, so the output may include records that were"
                        + " removed with delete-records; "
                        + (cluster == null
                                ? "add --bootstrap-server to exclude them"
                                : "the brokers do not show this topic"));
                print(catalogue, Maps.toMap(partitions, all -> 0L), null, selection, printer);
            }
        } finally {
            out().flush();
        }
        err().println("printed " + Formats.count(printer.printed(), "record"));
    }

    /** Includes the topic's partitions without a live segment, because they may have lost all of their segments. */
    private List<ListedPartition> partitionsOfOneTopic(CatalogueReader catalogue) {
        List<ListedPartition> selected = catalogue.partitions(filter(), List.of());
        List<ListedPartition> tiered = selected.stream()
                .filter(partition -> partition.liveSegments() > 0)
                .toList();
        TopicRows.requireOneTopic(tiered);
        PartitionKey any = tiered.get(0).key();
        return selected.stream()
                .filter(partition -> partition.key().topicId().equals(any.topicId())
                        && partition.key().clusterId().equals(any.clusterId()))
                .toList();
    }

    /**
     * Prints each partition from its log start offset on.
     *
     * @param ends null if no leader can say where the logs should begin and end
     */
    private void print(
            CatalogueReader catalogue,
            Map<ListedPartition, Long> logStarts,
            @Nullable GapsAtEnds ends,
            RecordSelection selection,
            RecordPrinter printer) {
        try (RemoteStorage storage = plugin.open()) {
            logStarts.forEach((partition, logStart) -> {
                ReconstructedLog log = new ReconstructedLog(TopicRows.live(catalogue.listing(), partition), logStart);
                try (TieredLogReader reader =
                        new TieredLogReader(storage, partition, log.slices(), selection, context()::requireRunning)) {
                    for (Record record = reader.next(); record != null; record = reader.next()) {
                        printer.print(partition, record);
                    }
                    out().flush();
                    printOmissions(partition, reader, ends == null ? List.of() : ends.of(partition, logStart, reader));
                }
            });
        }
    }

    private RecordSelection selection() {
        if (filter().topic() == null) {
            throw CommandException.usage("--topic is missing: give the name or the id of one topic");
        }
        if (fromOffset < 0 || toOffset < fromOffset) {
            throw CommandException.usage("--from-offset must be between 0 and --to-offset");
        }
        return new RecordSelection(
                new OffsetRange(fromOffset, LongMath.saturatedAdd(toOffset, 1)),
                fromTime == null ? Long.MIN_VALUE : fromTime.toEpochMilli(),
                toTime == null ? Long.MAX_VALUE : toTime.toEpochMilli(),
                isolation == IsolationLevel.READ_UNCOMMITTED
                        ? RecordSelection.Isolation.UNCOMMITTED
                        : RecordSelection.Isolation.COMMITTED_UNTIL_OPEN);
    }

    /**
     * Returns the partitions to print, each with the offset at which it begins. A partition whose leader does not tell
     * that offset is left out, because an operator who names the brokers expects to see no deleted records.
     */
    private Map<ListedPartition, Long> logStarts(TopicPresence presence, List<ListedPartition> partitions) {
        presence.whyStartsAreUnknown().forEach(this::warnOfUnknownStart);
        return Maps.filterValues(
                Maps.toMap(partitions, partition -> presence.logStart(Values.partition(partition))),
                start -> start >= 0);
    }

    private void warnOfUnknownStart(String why) {
        String wayOut = target().copy().isPresent()
                ? ""
                : ". With --bootstrap-server none, the command prints all tiered records, including any that were"
                        + " removed with delete-records";
        err().warning("left out " + why + wayOut);
        exitWith(ExitCode.REFUSED.code());
    }

    private void printOmissions(ListedPartition partition, TieredLogReader reader, List<OffsetRange> gapsAtEnds) {
        String name = partition.topicName() + "-" + partition.key().partition();
        for (OffsetRange offsets : reader.undecided()) {
            err().note("offsets " + offsets + " of " + name
                    + " are left out, because a transaction in that range does not end in the remote storage."
                    + " Use --isolation-level read_uncommitted to print them");
        }
        for (OffsetRange offsets : Iterables.concat(reader.gaps(), gapsAtEnds)) {
            err().warning("no segment holds offsets " + offsets + " of " + name + "; run 'shelfmark check'");
            exitWith(ExitCode.REFUSED.code());
        }
    }
}
