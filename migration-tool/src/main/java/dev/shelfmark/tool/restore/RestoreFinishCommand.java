package dev.shelfmark.tool.restore;

import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.cli.BrokerOptions;
import dev.shelfmark.tool.cli.ToolCommand;
import dev.shelfmark.tool.cli.console.Formats;
import dev.shelfmark.tool.kafka.KafkaClients;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark restore finish}: checks the cluster that has started, and opens its catalogue. */
@Command(
        name = "finish",
        description = {
            "Checks that the new cluster started from the restored directories, commits the saved group offsets, aborts transactions whose end was lost, opens the catalogue, and reads the first and last tiered record of each partition.",
            "Keep clients away until it has succeeded. It is safe to repeat. Needs the owner's rights, and a super user of Kafka."
        },
        footer = {
            "",
            "Example:",
            "  shelfmark restore finish --config owner.properties --from restored \\",
            "      --bootstrap-server broker:9092"
        })
public final class RestoreFinishCommand extends ToolCommand {
    @Option(
            names = "--from",
            required = true,
            paramLabel = "DIR",
            description = "What 'shelfmark restore cluster' wrote.")
    private Path from = Path.of("");

    @Option(
            names = "--resume-retention",
            description =
                    "Give the topics their saved retention.ms and retention.bytes. Brokers then delete what has expired.")
    private boolean resumeRetention;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            defaultValue = "5m",
            description = "How long to wait for the brokers at each step. The default is ${DEFAULT-VALUE}.")
    private Duration timeout = Duration.ZERO;

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Override
    protected void run() {
        RowTransfer catalogue = new RowTransfer(target(), context(), progress());
        Plan plan = JsonFile.read(from.resolve(Plan.FILE), Plan.class, "restore cluster");
        boolean open = catalogue.cluster(plan.clusterId()).state() == ClusterState.READY;
        if (!open) {
            catalogue.requireCopied(plan);
        }
        try (KafkaClients kafka = new KafkaClients(brokers.required(), progress()::line)) {
            RestoredCluster cluster = new RestoredCluster(
                    kafka, plan, timeout, progress(), context().stopped());
            cluster.awaitLeaders();
            catalogue.requireSoleOwner(plan, plan.clusterId());
            if (!open) {
                cluster.requireRestoredLogs();
            }
            report("groups whose offsets were committed: " + cluster.commitOffsets());
            cluster.abortOpenTransactions(this::report);
            if (!open) {
                catalogue.open(plan);
            }
            report("cluster " + plan.clusterId() + " is ready");
            report("partitions whose first and last tiered record were read: " + Formats.count(cluster.readEnds()));
            retention(plan, cluster);
        }
    }

    private void retention(Plan plan, RestoredCluster cluster) {
        if (resumeRetention) {
            cluster.resumeRetention();
        }
        Set<String> tiered = plan.tiered().stream().map(Plan.Partition::topic).collect(Collectors.toSet());
        Map<Map<String, String>, List<String>> topics = plan.topics().stream()
                .filter(topic -> tiered.contains(topic.name()))
                .collect(Collectors.groupingBy(
                        Plan.Topic::retention, Collectors.mapping(Plan.Topic::name, Collectors.toList())));
        topics.forEach((saved, names) -> {
            if (saved.isEmpty()) {
                report("no retention was saved, so nothing is deleted until you set it for " + Planner.some(names));
            } else {
                report((resumeRetention ? "set " : "--resume-retention would set ") + Planner.some(saved.entrySet())
                        + " for " + Planner.some(names));
            }
        });
    }

    private void report(String line) {
        progress().end();
        out().println(line);
    }
}
