package dev.shelfmark.tool.migrate.run;

import dev.shelfmark.tool.migrate.shared.Obstacles;
import dev.shelfmark.tool.migrate.strimzi.KafkaResource;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.OutputOption;
import dev.shelfmark.tool.support.failure.CommandException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that {@code migrate} and {@code rollback} share. */
public final class MigrationOptions {
    public static final String ACCEPT_LATE = "--accept-late-replicas";

    /** Only {@code migrate} has this option. */
    public static final String ACCEPT_UNKNOWN = "--accept-unknown-topics";

    @Mixin
    public final BrokerOptions brokers = new BrokerOptions();

    @Mixin
    final OutputOption output = new OutputOption();

    @Option(
            names = "--dry-run",
            description = "Only check for obstacles, without changing anything. The exit code is 1 if an obstacle"
                    + " would stop the command.")
    public boolean dryRun;

    @Option(
            names = "--yes",
            description = "Cut over or roll back as soon as every broker is ready, without asking for"
                    + " confirmation. If there is no terminal, either --yes or --prepare-only is required.")
    public boolean yes;

    @Option(
            names = "--prepare-only",
            description = "Stop once every broker is ready and the metadata has been copied and verified, without"
                    + " changing the source of truth.")
    public boolean prepareOnly;

    @Option(
            names = "--deadline",
            paramLabel = "DURATION",
            defaultValue = "60s",
            description = "Give up and return to the previous state if uploads have been paused for this long."
                    + " Uploads that wait for more than two minutes fail, and Kafka retries them later. The"
                    + " default is ${DEFAULT-VALUE}.")
    private Duration deadline = Duration.ZERO;

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            defaultValue = "1d",
            description = "How long to wait until every broker is ready. The default is a day.")
    public Duration wait = Duration.ZERO;

    @Option(
            names = "--absent",
            paramLabel = "ID",
            split = ",",
            description = "Continue without these brokers, which are down. You confirm that their processes have"
                    + " ended, and that they will only be started again with the plugin.")
    public Set<Integer> absent = new TreeSet<>();

    @Option(
            names = "--accept-missing-offsets",
            paramLabel = "N",
            description = "Accept the loss of up to N tiered offsets that are not in any known segment. Without this"
                    + " option, the command stops, and says where their records still are.")
    long acceptedMissing;

    @Option(
            names = ACCEPT_LATE,
            paramLabel = "TOPIC-PARTITION",
            split = ",",
            description =
                    "Advise restarts although these partitions, such as orders-0, have late replicas that cannot be"
                            + " cured. Such a replica deletes tiered records when it is elected.")
    public Set<String> acceptedLate = new TreeSet<>();

    @Option(
            names = "--metadata-topic-partitions",
            paramLabel = "N",
            description = "Create __remote_log_metadata if a ready cluster does not have it. N must equal"
                    + " the brokers' remote.log.metadata.topic.num.partitions (50 by default).")
    @Nullable
    public Integer metadataTopicPartitions;

    @Option(
            names = "--strimzi",
            paramLabel = "DIRECTORY",
            arity = "0..1",
            fallbackValue = KafkaResource.SERVICE_ACCOUNT,
            description = "In a pod, also read the cluster's Kafka resource. A cutover then requires that Strimzi has"
                    + " finished rolling out the plugin, --broker-config takes the file with the new resource, and a"
                    + " rollback creates a missing topic as the brokers expect it. Give DIRECTORY only if the"
                    + " service account is not mounted in the usual place.")
    @Nullable
    public Path strimzi;

    /** Fails early if the last step will need the operator's confirmation, but there is no terminal on which to ask. */
    public void requireAnswer(ToolContext context) {
        if (!dryRun && !yes && !prepareOnly && context.keyboard().isEmpty()) {
            throw CommandException.usage(
                    "there is no terminal on which to confirm the last step. Give --yes to confirm it in"
                            + " advance, or --prepare-only to stop before it");
        }
    }

    public void validate() {
        if (yes && prepareOnly) {
            throw CommandException.usage("give either --yes or --prepare-only");
        }
        if (!dryRun && !output.isTable()) {
            throw CommandException.usage("--output needs --dry-run");
        }
        output.require(Obstacles.COLUMNS);
        if (deadline.toSeconds() < 1) {
            throw CommandException.usage("--deadline must be at least 1 second");
        }

        if (absent.stream().anyMatch(id -> id < 0)) {
            throw CommandException.usage("--absent takes broker ids, which must be 0 or more");
        }
        if (!acceptedLate.stream().allMatch(partition -> partition.matches(".+-\\d+"))) {
            throw CommandException.usage(ACCEPT_LATE + " takes partitions, such as orders-0");
        }
        if (metadataTopicPartitions != null && metadataTopicPartitions < 1) {
            throw CommandException.usage("--metadata-topic-partitions must be 1 or more");
        }
    }

    /** How long uploads may be paused before the command gives up. */
    public Duration deadline() {
        return deadline;
    }
}
