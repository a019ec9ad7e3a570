package dev.shelfmark.tool.inspect.age;

import com.google.common.collect.EnumMultiset;
import com.google.common.collect.Multiset;
import com.google.common.collect.Streams;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.storage.bucket.Bucket;
import dev.shelfmark.tool.storage.bucket.BucketOptions;
import dev.shelfmark.tool.storage.bucket.SpillFile;
import dev.shelfmark.tool.storage.reader.RemoteStorage;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.OutputOption;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.console.Table;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.listing.CatalogueReader;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Says for each selected partition whether any record that is older than a time is still stored. Changes nothing. */
public final class OldRecordSearch {
    private final OldRecordOptions options;
    private final Instant cutOff;
    private final CatalogueReader reader;
    private final @Nullable Brokers brokers;
    private final ToolContext context;
    private final ProgressDisplay progress;

    /** The reasons why no partition can get the answer no. */
    private final List<String> doubts = new ArrayList<>();

    private final Multiset<AgeVerdict.Result> answers = EnumMultiset.create(AgeVerdict.Result.class);

    /**
     * Prepares a search.
     *
     * @param brokers null if there are none
     */
    public OldRecordSearch(
            OldRecordOptions options,
            CatalogueReader reader,
            @Nullable Brokers brokers,
            ToolContext context,
            ProgressDisplay progress) {
        this.options = options;
        this.cutOff = Objects.requireNonNull(options.cutOff);
        this.reader = reader;
        this.brokers = brokers;
        this.context = context;
        this.progress = progress;
    }

    /** Rules out the answer no, because the catalogue may lack rows. */
    public void distrustRows() {
        doubts.add("the catalogue may lack rows; run 'shelfmark state'");
    }

    /** Prints a row for each partition and a summary, and returns the exit code. */
    public ExitCode run(PartitionFilter filter, BucketOptions bucket, OutputOption output, PrintWriter out) {
        List<String> clusters = filter.clusters(reader.listing());
        StoredPartitions partitions = new StoredPartitions(reader, filter);
        if (brokers != null && clusters.contains(brokers.clusterId())) {
            partitions.addFrom(brokers);
        }
        try (Table<AgeVerdict> table = output.table(AgeVerdict.COLUMNS, out)) {
            if (options.readData) {
                requireSources(clusters, bucket);
                read(clusters.get(0), partitions, bucket, table);
            } else {
                doubts.add("any segment can hold an older record; add --read-data to read the records");
                for (ListedPartition partition : partitions.list()) {
                    Evidence evidence = newEvidence();
                    new RemoteSearch(partition, reader.listing(), evidence, context).judgeByRows();
                    add(evidence.verdictOn(partition), table);
                }
            }
            progress.end();
            table.complete();
        }
        return summarize();
    }

    private static void requireSources(List<String> clusters, BucketOptions bucket) {
        if (clusters.size() > 1) {
            throw CommandException.usage(
                    "the catalogue has several clusters: choose one with --bootstrap-server or --cluster");
        } else if (!bucket.given()) {
            throw CommandException.usage(
                    "--read-data needs --bucket, or 'bucket' in the configuration file, because objects can outlive their rows");
        }
    }

    private void read(
            String clusterId, StoredPartitions partitions, BucketOptions bucketOptions, Table<AgeVerdict> table) {
        try (RemoteStorage storage = options.plugin.open();
                Bucket bucket = bucketOptions.open();
                BucketContents objects = new BucketContents(
                        bucket,
                        new SpillFile<>(bucketOptions.workDirectory(), BucketContents.Entry.class),
                        context.now())) {
            objects.list(clusterId, step(() -> "listing " + bucket));
            partitions.addFrom(objects, clusterId);
            doubtBucket(clusterId, objects);
            LocalSearch local =
                    brokers != null && brokers.clusterId().equals(clusterId) ? new LocalSearch(brokers) : null;
            if (local == null) {
                doubts.add("the local log was not read; name the cluster's brokers with --bootstrap-server");
            }
            for (ListedPartition partition : partitions.list()) {
                Runnable step = step(() -> "searching " + partition.topicName() + "-"
                        + partition.key().partition() + ", read " + Formats.bytes(storage.bytesRead()));
                add(read(partition, objects, storage, local, step), table);
            }
        }
    }

    private void doubtBucket(String clusterId, BucketContents objects) {
        Bucket bucket = objects.bucket();
        if (bucket.hasInventory()) {
            doubts.add("an inventory lacks the newest objects; run the command without one");
        }
        List<PartitionKey> tiered = Streams.stream(reader.listing().partitions(clusterId))
                .filter(partition -> partition.liveSegments() > 0)
                .map(ListedPartition::key)
                .toList();
        if (!tiered.isEmpty() && tiered.stream().noneMatch(objects.partitions()::contains)) {
            doubts.add(bucket + " has none of the cluster's segments; check --bucket, --prefix and --layout");
        }
    }

    private AgeVerdict read(
            ListedPartition partition,
            BucketContents objects,
            RemoteStorage storage,
            @Nullable LocalSearch local,
            Runnable step) {
        Evidence evidence = newEvidence();
        PartitionLog log =
                local == null ? null : local.logOf(partition, evidence).orElse(null);
        RemoteSearch remote = new RemoteSearch(partition, reader.listing(), evidence, context);
        remote.read(objects, storage, log == null ? Long.MAX_VALUE : log.localStart(), step);
        if (!evidence.isProven() && local != null && log != null) {
            local.read(log, remote, evidence, step);
        }
        return evidence.verdictOn(partition);
    }

    private Evidence newEvidence() {
        context.requireRunning();
        Evidence evidence = new Evidence(cutOff, context.clock());
        doubts.forEach(evidence::doubt);
        return evidence;
    }

    private Runnable step(Supplier<String> status) {
        return () -> {
            context.requireRunning();
            progress.showStatus(status);
        };
    }

    private void add(AgeVerdict verdict, Table<AgeVerdict> table) {
        answers.add(verdict.answer());
        table.add(verdict);
    }

    private ExitCode summarize() {
        progress.line("records older than " + Formats.time(cutOff) + ": "
                + Stream.of(AgeVerdict.Result.values())
                        .filter(answers::contains)
                        .map(answer -> answer.label() + " in " + Formats.count(answers.count(answer), "partition"))
                        .collect(Collectors.joining(", ")));
        if (answers.contains(AgeVerdict.Result.NO)) {
            progress.note(
                    "this does not cover the followers' disks, backups, or versions that the bucket keeps of deleted objects");
        }
        return Collections.min(answers).exitCode;
    }
}
