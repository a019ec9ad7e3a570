package dev.shelfmark.tool.migrate;

import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.OutputOption;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that {@code migrate} and {@code rollback} share. */
final class MigrationOptions {
    @Mixin
    final BrokerOptions brokers = new BrokerOptions();

    @Mixin
    final OutputOption output = new OutputOption();

    @Option(
            names = "--dry-run",
            description = "Only list what stands in the way, and change nothing. The exit code is 1 if anything does.")
    boolean check;

    @Option(
            names = "--yes",
            description = "Cut over, or roll back, as soon as every broker is ready for it. Without it the command asks"
                    + " on a terminal. Without a terminal, give this or --prepare-only.")
    boolean yes;

    @Option(
            names = "--prepare-only",
            description = "End when every broker is ready and the data is copied and compared. The source of"
                    + " truth stays where it is.")
    boolean prepareOnly;

    @Option(
            names = "--deadline",
            paramLabel = "DURATION",
            defaultValue = "60s",
            description = "Give up and return to the previous state when uploads have been paused for this long. After"
                    + " two minutes, uploads that wait fail and are repeated later. The default is ${DEFAULT-VALUE}.")
    private Duration deadline = Duration.ZERO;

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            defaultValue = "1d",
            description = "How long to wait until every broker is ready. The default is a day.")
    Duration wait = Duration.ZERO;

    @Option(
            names = "--absent",
            paramLabel = "ID",
            split = ",",
            description = "Brokers that are down: you confirm that their processes have ended, and that they come back "
                    + "with the plugin or not at all.")
    Set<Integer> absent = new TreeSet<>();

    @Option(
            names = "--accept-missing-offsets",
            paramLabel = "N",
            description = "Continue although no segment is known for up to N tiered offsets. Without it the command"
                    + " says how many there are, and where.")
    long acceptedMissing;

    @Option(
            names = "--create-topic",
            paramLabel = "PARTITIONS",
            description = "Create __remote_log_metadata if a ready cluster has none. PARTITIONS must be the brokers'"
                    + " remote.log.metadata.topic.num.partitions (50 unless you set it).")
    @Nullable
    Integer createTopic;

    /** Fails unless the options say whether to take the last step, or the operator can be asked. */
    void requireAnswer(ToolContext context) {
        if (!check && !yes && !prepareOnly && context.keyboard().isEmpty()) {
            throw CommandException.usage("there is no terminal on which to ask before the last step; give --yes to take"
                    + " it, or --prepare-only to end before it");
        }
    }

    void validate() {
        if (yes && prepareOnly) {
            throw CommandException.usage("give either --yes or --prepare-only");
        }
        if (!check && !output.isTable()) {
            throw CommandException.usage("--output needs --dry-run");
        }
        output.require(Obstacles.COLUMNS);
        if (deadline.toSeconds() < 1) {
            throw CommandException.usage("--deadline must be at least 1 second");
        }

        if (absent.stream().anyMatch(id -> id < 0)) {
            throw CommandException.usage("--absent names brokers, whose ids are 0 or more");
        }
        if (createTopic != null && createTopic < 1) {
            throw CommandException.usage("--create-topic must be 1 or more");
        }
    }

    /** How long the cluster may drain. */
    Duration deadline() {
        return deadline;
    }
}
