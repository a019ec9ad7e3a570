package dev.shelfmark.tool.report;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.tool.audit.CheckOptions;
import dev.shelfmark.tool.audit.check.Anomaly;
import dev.shelfmark.tool.audit.check.AnomalyKind;
import dev.shelfmark.tool.audit.check.CatalogueCheck;
import dev.shelfmark.tool.audit.check.CheckSettings;
import dev.shelfmark.tool.audit.check.ClusterTopics;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cli.failure.FileErrors;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.inspect.CatalogueWalk;
import dev.shelfmark.tool.inspect.InspectCommand;
import dev.shelfmark.tool.inspect.PartitionFilter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark report}: writes an HTML file about the catalogue. */
@Command(
        name = "report",
        description = {
            "Writes one self-contained HTML file about the catalogue: totals, growth, the biggest topics, every "
                    + "partition as a map along its offsets by leader epoch and state, and the anomalies that 'check' "
                    + "finds, with their explanation. It needs no network to be read.",
            "Needs an auditor's rights; contacts brokers only with --bootstrap-server."
        },
        footer = {"", "Example:", "  shelfmark report --config auditor.properties --file tiered.html"})
public final class ReportCommand extends InspectCommand {

    @Option(
            names = "--file",
            paramLabel = "FILE",
            defaultValue = "shelfmark-report.html",
            description = "The file to write; an existing one is replaced. The default is ${DEFAULT-VALUE}.")
    private Path file = Path.of("shelfmark-report.html");

    @Mixin
    private final CheckOptions options = new CheckOptions();

    public ReportCommand(ToolContext context) {
        super(context);
    }

    @Override
    protected int run(CatalogueListing listing) {
        FileErrors.ensureWritable("--file", file);
        ReportPage page = new ReportPage(context.clock().instant());
        findings(listing, page);
        CatalogueWalk walk = walk(listing);
        walk.partitions(partition -> page.partition(partition, walk), this::unreadable);
        progress().end();
        try {
            Files.writeString(file, page.html(scope(), version()));
        } catch (IOException e) {
            throw ToolFailure.usage("can't write " + file + ": " + FileErrors.reason(e), e);
        }
        err().printf(
                        Locale.ROOT,
                        "wrote %s: %,d partitions, %,d anomalies%n",
                        file,
                        walk.partitions(),
                        page.anomalyCount());
        return ExitCode.OK.code();
    }

    private void findings(CatalogueListing listing, ReportPage page) {
        CheckSettings settings = options.settings(context);
        Consumer<Anomaly> add = found -> {
            AnomalyKind kind = found.finding().kind();
            PartitionKey key = found.partition() == null
                    ? null
                    : new PartitionKey(found.clusterId(), TextualId.parse(found.topicId()), found.partition());
            page.anomaly(
                    kind.name(),
                    kind.meaning() + " " + kind.advice(),
                    key,
                    found.topic(),
                    found.finding().detail());
        };
        try (ClusterTopics topics = options.topics(context, listing, err()::println);
                CatalogueStore store = target().store()) {
            new CatalogueCheck(walk(listing), store, settings, topics, add).run();
        }
    }

    private String scope() {
        PartitionFilter filter = filter();
        String everything = filter.equals(PartitionFilter.ALL) ? "Every cluster" : filter.toString();
        return everything.substring(0, 1).toUpperCase(Locale.ROOT) + everything.substring(1);
    }

    private static String version() {
        String version = ReportCommand.class.getPackage().getImplementationVersion();
        return "Shelfmark " + (version == null ? "(unpackaged build)" : version);
    }
}
