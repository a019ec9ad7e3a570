package dev.shelfmark.tool.report;

import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.tool.cli.BrokerOptions;
import dev.shelfmark.tool.cli.ResultFile;
import dev.shelfmark.tool.inspect.InspectCommand;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.repair.CheckOptions;
import dev.shelfmark.tool.repair.ConsistencyChecker;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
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
    private final BrokerOptions brokerOptions = new BrokerOptions();

    @Mixin
    private final CheckOptions options = new CheckOptions();

    @Override
    protected void run(CatalogueListing listing) {
        ResultFile result = new ResultFile("--file", file);
        ReportPage page = new ReportPage(context().now());
        findings(listing, page);
        List<PartitionSummary> all = partitions(listing);
        for (PartitionSummary partition : all) {
            page.partition(partition, watched(listing.segments(partition.key(), Kept.LIVE), partition.key()));
        }
        progress().end();
        result.write(out -> out.write(page.html(filter()).getBytes(StandardCharsets.UTF_8)));
        err().printf(Locale.ROOT, "wrote %s: %,d partitions, %,d anomalies%n", file, all.size(), page.anomalyCount());
    }

    private void findings(CatalogueListing listing, ReportPage page) {
        StoreAdministration administration = target().administration();
        try (Brokers brokers = brokerOptions.connect(context(), null)) {
            for (String cluster : filter().clusters(listing)) {
                Brokers own = brokers != null && brokers.clusterId().equals(cluster) ? brokers : null;
                ConsistencyChecker survey = new ConsistencyChecker(
                        new ConsistencyChecker.Sources(cluster, filter(), listing, administration, own),
                        options,
                        context(),
                        progress());
                survey.check(findings -> findings.forEach(page::anomaly))
                        .doubts()
                        .forEach(doubt -> err().println("warning: " + doubt));
            }
        }
    }
}
