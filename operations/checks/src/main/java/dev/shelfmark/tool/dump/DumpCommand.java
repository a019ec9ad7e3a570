package dev.shelfmark.tool.dump;

import com.google.common.math.LongMath;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.storage.reader.OffsetRange;
import dev.shelfmark.tool.storage.reader.PluginOptions;
import dev.shelfmark.tool.storage.reader.RecordSelection;
import dev.shelfmark.tool.storage.reader.RemoteStorage;
import dev.shelfmark.tool.storage.reader.TopicRows;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.listing.CatalogueReader;
import dev.shelfmark.tool.support.listing.InspectCommand;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.IsolationLevel;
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
            "The exit code is 1 if the command notices that its output differs from what a consumer would get, but"
                    + " a few differences go unnoticed (docs/reference/limits.md#audits). The brokers"
                    + " know which records were deleted, so the command needs --bootstrap-server, or else --bootstrap-server none.",
            "This command is read-only. It needs the storage plugin's credentials and keys and, with"
                    + " a store, the auditor's privileges. Note that Kafka's ACLs do not apply to these reads."
                    + " See docs/guides/reading.md."
        },
        footer = {
            "",
            "Example: as Kafka's user, with the broker's login and storage plugin",
            "  sudo -u kafka shelfmark dump --config /etc/kafka/server.properties \\",
            "      --bootstrap-server broker:9092 \\",
            "      --topic orders --partition 7 --from-offset 84213 --to-offset 84300"
        })
public final class DumpCommand extends InspectCommand {

    private static final int NAMED_PARTITIONS = 10;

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
        Brokers brokers = brokers();
        if (brokers == null && !brokerOptions().isNone()) {
            throw CommandException.usage(
                    "only the topic's brokers know which records were deleted, so name them with --bootstrap-server HOST:PORT. To print every record that the segments hold, give --bootstrap-server none");
        }
        List<ListedPartition> partitions = partitionsOfOneTopic(catalogue);
        String clusterId = partitions.get(0).key().clusterId();
        if (brokers != null && !brokers.clusterId().equals(clusterId)) {
            throw CommandException.usage("the topic is in cluster " + clusterId
                    + ", so name that cluster's brokers with --bootstrap-server, or give --bootstrap-server none");
        }
        RecordPrinter printer = new RecordPrinter(out(), encoding);
        List<String> untiered = new ArrayList<>();
        try (RemoteStorage storage = plugin.open()) {
            TopicDump dump = new TopicDump(
                    catalogue.listing(), storage, selection, printer, context(), this::warn, this::note, untiered::add);
            if (brokers == null) {
                err().note(
                                "without the brokers, the output may include records that were removed with delete-records, or lost in an unclean election");
                dump.printAllSegments(partitions);
            } else {
                dump.printAsConsumer(partitions, filter(), brokers);
            }
        } finally {
            out().flush();
        }
        boolean hasRange = fromOffset > 0 || toOffset < Long.MAX_VALUE || fromTime != null || toTime != null;
        if (hasRange && !untiered.isEmpty()) {
            note("any records of " + Formats.some(untiered, NAMED_PARTITIONS)
                    + " are not tiered yet, so read them from the brokers with a consumer");
        }
        err().println("printed " + Formats.count(printer.printed(), "record"));
    }

    private void note(String text) {
        out().flush();
        err().note(text);
    }

    private void warn(String difference) {
        out().flush();
        err().warning(difference);
        exitWith(ExitCode.REFUSED.code());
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
                        : RecordSelection.Isolation.ALL_COMMITTED);
    }
}
