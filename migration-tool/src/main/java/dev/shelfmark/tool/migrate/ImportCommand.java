package dev.shelfmark.tool.migrate;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.tool.cli.BrokerOptions;
import dev.shelfmark.tool.cli.Target;
import dev.shelfmark.tool.cli.ToolCommand;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.console.Json;
import dev.shelfmark.tool.cli.console.OutputFormat;
import dev.shelfmark.tool.cli.console.OutputOption;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cli.failure.FileErrors;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.MetadataReader;
import dev.shelfmark.tool.kafka.MetadataTopic;
import dev.shelfmark.tool.kafka.TopicInfo;
import dev.shelfmark.tool.migrate.importing.ImportEnd;
import dev.shelfmark.tool.migrate.importing.ImportPreflight;
import dev.shelfmark.tool.migrate.importing.ImportReport;
import dev.shelfmark.tool.migrate.importing.PreflightFinding;
import dev.shelfmark.tool.migrate.importing.SkippedEvents;
import dev.shelfmark.tool.migrate.importing.TopicImport;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark import}: imports the history of a cluster from Kafka's metadata topic. */
@Command(
        name = "import",
        description = {
            "Imports what Kafka's default metadata manager keeps in the topic __remote_log_metadata. The "
                    + "cluster's state becomes 'importing': brokers do not use the catalogue until it is ready.",
            "Nothing is written to the Kafka cluster. If a run was stopped or killed, run the same command again "
                    + "to continue. Only one import of a cluster can run at a time."
        },
        footer = {
            "",
            "Example: a dry run, then the import, which follows the topic until Ctrl-C",
            "  shelfmark import --config server.properties --dry-run \\",
            "      --bootstrap-server broker:9092 --command-config client.properties",
            "  shelfmark import --config server.properties --follow \\",
            "      --bootstrap-server broker:9092 --command-config client.properties"
        })
public final class ImportCommand extends ToolCommand {

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Option(
            names = "--cluster-id",
            paramLabel = "ID",
            description = "Refuse if the brokers form another cluster than ID.")
    private @Nullable String clusterId;

    @Option(names = "--dry-run", description = "Check and read everything and print the report, but write nothing.")
    private boolean dryRun;

    @Option(
            names = "--follow",
            description = "Then keep importing new records, until the cluster is no longer importing or Ctrl-C.")
    private boolean follow;

    @Option(
            names = ImportPreflight.ACCEPT_TRUNCATED,
            description = "Import the rest although part of the history is or may be gone.")
    private boolean acceptTruncated;

    @Option(
            names = "--skipped-events",
            paramLabel = "FILE",
            description = "Append events that changed nothing to FILE, one line of JSON each; the default is"
                    + " shelfmark-skipped-CLUSTER.jsonl in the working directory. Exact repeats are only counted.")
    private @Nullable Path skippedEvents;

    @Option(names = "--report", paramLabel = "FILE", description = "Also write the report to FILE, as JSON.")
    private @Nullable Path report;

    @Mixin
    private final OutputOption output = new OutputOption();

    private boolean refused;

    public ImportCommand(ToolContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        output.require(ImportReport.TOPICS);
        Target store = target();
        if (report != null) {
            FileErrors.ensureWritable("--report", report);
        }
        if (skippedEvents != null) {
            FileErrors.ensureWritable("--skipped-events", skippedEvents);
        }
        try (Brokers cluster = context.brokers().connect(brokers.required())) {
            String id = cluster.clusterId();
            if (clusterId != null && !clusterId.equals(id)) {
                throw ToolFailure.refused("the brokers form the cluster " + id + ", not " + clusterId
                        + " as --cluster-id says; check both");
            }
            Optional<MetadataTopic> topic = cluster.metadataTopic();
            Map<Uuid, TopicInfo> topics = cluster.topics();
            ImportPreflight preflight = new ImportPreflight(acceptTruncated);
            List<PreflightFinding> findings = new ArrayList<>(preflight.source(topic, topics.values()));
            try (StoreAdministration administration = store.administration()) {
                ImportingState gate = new ImportingState(administration, context, id, preflight, progress()::line);
                findings.addAll(gate.findings());
                decide(findings);
                MetadataTopic source = topic.orElseThrow(() -> ToolFailure.refused("there is nothing to read"));
                Set<UUID> existing =
                        topics.keySet().stream().map(KafkaMapping::uuid).collect(Collectors.toSet());
                try (ImportingState.Way way = dryRun
                        ? gate.rehearsal(source, cluster::metadataTopic)
                        : gate.open(source, cluster::metadataTopic, store)) {
                    decide(way.findings());
                    return bringIn(id, cluster, source, existing, way.store(), way.loader());
                }
            }
        } finally {
            progress().end();
        }
    }

    /** Prints the findings, and fails if one of them refuses the import. A dry run continues, to report everything. */
    private void decide(List<PreflightFinding> findings) {
        for (PreflightFinding finding : findings) {
            switch (finding.verdict()) {
                case OK -> err().println("ok       " + finding.text());
                case WARNING -> err().println("warning  " + finding.text());
                case REFUSED -> {
                    if (!dryRun) {
                        throw ToolFailure.refused(finding.text());
                    }
                    refused = true;
                    err().println("refused  " + finding.text());
                }
            }
        }
    }

    private int bringIn(
            String id,
            Brokers cluster,
            MetadataTopic topic,
            Set<UUID> existing,
            CatalogueStore store,
            BulkLoader loader) {
        long startedAt = System.nanoTime();
        Path skippedFile = skippedEvents != null ? skippedEvents : SkippedEvents.defaultFile(id);
        try (MetadataReader reader = cluster.reader();
                SkippedEvents skipped = SkippedEvents.in(skippedFile)) {
            TopicImport history = new TopicImport(
                    store,
                    loader,
                    id,
                    topic,
                    reader,
                    skipped,
                    progress(),
                    context.stopped(),
                    TopicImport.Limits.DEFAULT);
            ImportEnd ending = history.history();
            if (ending == ImportEnd.COMPLETE && follow && !dryRun) {
                ending = history.follow();
            }
            progress().end();
            double seconds = (System.nanoTime() - startedAt) / 1e9;
            print(
                    new ImportReport(id, ending, dryRun, history.counters(), existing, seconds),
                    skipped.count(),
                    skippedFile);
        }
        return refused ? ExitCode.REFUSED.code() : ExitCode.OK.code();
    }

    private void print(ImportReport result, long skipped, Path skippedFile) {
        if (output.format() == OutputFormat.JSON) {
            out().println(Json.pretty(result.object()));
        } else {
            output.print(result.topics(), out());
            if (!result.dropped().rows().isEmpty()) {
                out().println();
                output.format().print(result.dropped(), out());
            }
        }
        result.attention().forEach((line, count) -> err().println("note     " + count + " " + line));
        if (skipped > 0) {
            err().println("note     " + skipped + " skipped events are in " + skippedFile);
        }
        err().println(nextStep(result));
        if (report != null) {
            try {
                Files.writeString(report, Json.pretty(result.object()) + "\n", StandardCharsets.UTF_8);
            } catch (IOException e) {
                throw ToolFailure.usage(
                        "the import is done, but its report can't be written to " + report + ": "
                                + FileErrors.reason(e),
                        e);
            }
        }
    }

    private String nextStep(ImportReport result) {
        if (result.dryRun()) {
            return "nothing was written; "
                    + (refused ? "the import is refused for the reasons above" : "run it without --dry-run to import");
        }
        return switch (result.ending()) {
            case COMPLETE ->
                "the import is complete; the cluster stays importing. Next: 'shelfmark verify', or continue with --follow";
            case STOPPED -> "stopped; run the same command again to continue";
            case SWITCHED -> "the cluster is no longer importing, so this ends";
        };
    }
}
