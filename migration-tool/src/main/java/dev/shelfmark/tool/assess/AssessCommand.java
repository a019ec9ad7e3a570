package dev.shelfmark.tool.assess;

import dev.shelfmark.tool.check.BucketComparison;
import dev.shelfmark.tool.check.snapshot.CheckOptions;
import dev.shelfmark.tool.check.snapshot.ProbeOption;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.storage.bucket.BucketOptions;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.ConfigOption;
import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.EscapingWriter;
import dev.shelfmark.tool.support.console.Json;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code shelfmark assess}: reports what Shelfmark would change for a cluster that still uses Kafka's own manager. */
@Command(
        name = "assess",
        description = {
            "Assesses a cluster that uses Kafka's own manager. The command reads __remote_log_metadata,"
                    + " shows the problems that 'check' would find, and says whether a migration would be"
                    + " worthwhile and whether anything stands in its way.",
            "This command is read-only, and works without a database or the plugin. The exit code is 1 if an"
                    + " obstacle would prevent a migration. " + Acls.ADVICE + "."
        },
        footer = {"", "Example:", "  shelfmark assess --bootstrap-server broker:9092"})
public final class AssessCommand implements Callable<Integer> {

    private enum Format {
        TABLE,
        JSON
    }

    /** Not used here directly, but the other options take their defaults from this file. */
    @Mixin
    final ConfigOption config = new ConfigOption();

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Mixin
    private final BucketOptions bucket = new BucketOptions();

    @Mixin
    private final ProbeOption probe = new ProbeOption();

    @Mixin
    private final CheckOptions thresholds = new CheckOptions();

    @Option(
            names = "--output",
            paramLabel = "FORM",
            defaultValue = "table",
            description = "${COMPLETION-CANDIDATES}; the default is ${DEFAULT-VALUE}.")
    private Format format = Format.TABLE;

    @Option(
            names = "--report",
            paramLabel = "FILE",
            description = "Also write an HTML report to FILE, which is replaced if it exists.")
    private @Nullable Path report;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() {
        ToolContext context = ToolContext.of(spec);
        KafkaConnection connection = brokers.required();
        Optional<ResultFile> file = Optional.ofNullable(report).map(path -> new ResultFile("--report", path));
        ProgressDisplay progress =
                new ProgressDisplay(spec.commandLine().getErr(), context.terminal(), System::nanoTime);
        try (BucketComparison objects = bucket.given() ? new BucketComparison(bucket, context) : null;
                Brokers kafka = context.brokers().connect(connection);
                MetadataTopicCopy copy = MetadataTopicCopy.open(kafka, context, progress)) {
            Assessor assessor = new Assessor(kafka, copy, context, progress);
            probe.offByDefault();
            thresholds.forReadingOnly();
            Assessor.Result result = assessor.assess(thresholds.probing(probe), objects);
            if (file.isPresent()) {
                assessor.writeReport(result, file.get());
                progress.line("wrote " + report);
            }
            print(result.assessment());
            boolean blocked = result.assessment().obstacles().stream().anyMatch(Obstacle::blocks);
            return blocked ? ExitCode.REFUSED.code() : ExitCode.OK.code();
        } finally {
            progress.end();
        }
    }

    private void print(Assessment assessment) {
        PrintWriter out = spec.commandLine().getOut();
        if (format == Format.JSON) {
            out.println(Json.pretty(assessment));
        } else {
            new AssessmentPrinter(assessment).print(new EscapingWriter(out));
        }
    }
}
