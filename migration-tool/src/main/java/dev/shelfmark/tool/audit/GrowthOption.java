package dev.shelfmark.tool.audit;

import dev.shelfmark.tool.cli.console.Column;
import dev.shelfmark.tool.cli.console.Durations;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import picocli.CommandLine.Option;

/** The option that says which uploads count as growth. */
final class GrowthOption {

    @Option(
            names = "--growth",
            paramLabel = "AGE",
            defaultValue = "24h",
            description =
                    "What was uploaded within AGE counts as growth, such as 6h or 7d. The default is ${DEFAULT-VALUE}.")
    private Duration growth = Duration.ofDays(1);

    /** The column for the number of segments uploaded in that time. */
    Column segments() {
        return Column.count("grownSegments")
                .titled("SEGMENTS IN LAST " + Durations.shortest(growth))
                .onlyWide();
    }

    /** The column for the number of bytes uploaded in that time. */
    Column bytes() {
        return Column.bytes("grownBytes").titled("GROWN IN " + Durations.shortest(growth));
    }

    Instant since(Clock clock) {
        return clock.instant().minus(growth);
    }
}
