package dev.shelfmark.compat;

import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.run.Checkers;
import dev.shelfmark.tool.check.snapshot.CheckOptions;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import java.io.PrintWriter;
import java.io.Writer;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What {@code shelfmark check} finds in a catalogue by itself, segment by segment. */
final class Surveys {

    private Surveys() {}

    static List<Finding> findings(String clusterId, CatalogueListing listing, StoreAdministration administration) {
        ToolContext context = new ToolContext(
                List.of(),
                connection -> {
                    throw new AssertionError("no broker is named");
                },
                Clock.systemUTC(),
                Map.of(),
                "ada",
                false,
                () -> false,
                Optional.empty());
        ProgressDisplay silent = new ProgressDisplay(new PrintWriter(Writer.nullWriter()), false, System::nanoTime);
        List<Finding> findings = new ArrayList<>();
        new Checkers(PartitionFilter.ALL, null, new CheckOptions(), context, silent)
                .ofCatalogue(clusterId, listing, administration)
                .checkPartitions(findings::addAll);
        return findings;
    }
}
