package dev.shelfmark.tool.replicas;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.admin.TopicPattern;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.ConfigOption;
import dev.shelfmark.tool.support.cli.Confirmation;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.SelectionOptions;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cluster.ReplicaState.Kind;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.MessageWriter;
import dev.shelfmark.tool.support.console.OutputOption;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.Reassigner;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code shelfmark replicas}: lists the late replicas of tiered topics, and replaces them. */
@Command(
        name = "replicas",
        description = {
            "Lists the late replicas, which can lose tiered records when they lead, and replaces them. The"
                    + " command asks only the brokers, so it works without a database or the plugin.",
            "The exit code is 1 while a replica is late or cannot be examined, or a cure is unfinished. "
                    + ReplicasCommand.ACLS + " " + Acls.ADVICE + "."
        },
        footer = {
            "",
            "Examples:",
            "  shelfmark replicas --bootstrap-server broker:9092",
            "  shelfmark replicas --cure --yes"
        })
public final class ReplicasCommand implements Callable<Integer> {

    static final String ACLS = "The cure needs Describe and Alter on the cluster; Describe, DescribeConfigs and Read on"
            + " the topics; and Read and Delete on the group " + Reassigner.GROUP + ".";

    /** Finding the offsets of each takes several reads from the bucket. */
    private static final int MOST_GIVEN_UP = 20;

    private static final int MOST_NAMED = 20;

    @Mixin
    @SuppressWarnings("UnusedVariable") // The brokers' options find it among the command's mixins.
    private final ConfigOption config = new ConfigOption();

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Mixin
    private final SelectionOptions.Topics selection = new SelectionOptions.Topics();

    @Option(
            names = "--cure",
            description = "Elect whole leaders, and remove and add back the late replicas. The original assignments are"
                    + " saved in Kafka first, so you can repeat a cure that was interrupted.")
    private boolean cure;

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Mixin
    private final OutputOption output = new OutputOption();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    private final ToolCommands commands = new ToolCommands(brokers);

    @Override
    public Integer call() {
        if (confirmation.isGiven() && !cure) {
            throw CommandException.usage("--yes needs --cure, too");
        }
        selection.validate();
        output.require(ReplicaRow.COLUMNS);
        ToolContext context = ToolContext.of(spec);
        ProgressDisplay progress =
                new ProgressDisplay(spec.commandLine().getErr(), context.terminal(), System::nanoTime);
        try (Brokers kafka = context.brokers().connect(brokers.required())) {
            return (run(kafka, selection.filter(null), context, progress) ? ExitCode.OK : ExitCode.REFUSED).code();
        } catch (CommandException e) {
            throw cure && e.getCause() instanceof AuthorizationException ? e.withSteps(List.of(ACLS)) : e;
        } finally {
            progress.end();
        }
    }

    /** Returns whether all selected replicas are whole in the end. */
    private boolean run(Brokers kafka, PartitionFilter filter, ToolContext context, ProgressDisplay progress) {
        Set<Integer> numbers = filter.partitions();
        Map<String, TopicInfo> topics = selectedTopics(kafka, filter);
        Predicate<TopicPartition> wanted = partition ->
                topics.containsKey(partition.topic()) && (numbers.isEmpty() || numbers.contains(partition.partition()));
        Partitions partitions = new Partitions(kafka, topics, progress);
        loadSaved(partitions, wanted, progress);
        List<PartitionReplicas> affected = partitions.survey(wanted);
        if (partitions.surveyed() == 0) {
            throw CommandException.refused("this login sees no partition of a tiered topic"
                    + (filter.isPartial() ? " that matches --topic and --partition" : "")
                    + ", so no replica was examined");
        }
        if (!affected.isEmpty() || !output.isTable()) {
            output.print(
                    ReplicaRow.COLUMNS,
                    affected.stream().flatMap(ReplicaRow::of).toList(),
                    spec.commandLine().getOut());
        }
        if (affected.isEmpty()) {
            progress.line("no late replicas in " + Formats.count(partitions.surveyed(), "partition"));
            return true;
        }
        if (!cure) {
            progress.next(nextAfterList(affected));
            return false;
        }
        if (!confirmation.isGiven()) {
            report(
                    affected.stream()
                            .filter(each -> each.need().isLeftToOperator())
                            .map(Setback::of)
                            .toList(),
                    kafka);
            progress.next(
                    "nothing was changed. Pause tools that reassign partitions, and add --yes to follow the plan");
            return false;
        }
        return cure(new Cure(kafka, partitions, context, progress), affected, kafka, progress);
    }

    private static String nextAfterList(List<PartitionReplicas> affected) {
        if (affected.stream().anyMatch(partition -> !partition.late().isEmpty())) {
            return "restart no running broker while a replica is late, and add --cure to see how to replace it";
        }
        List<Integer> down = affected.stream()
                .flatMap(partition -> partition.brokersThat(partition::isDown).stream())
                .distinct()
                .toList();
        return down.isEmpty()
                ? "add --cure to see what is left to do"
                : "start " + Setback.brokers(down)
                        + ", or add --cure to see how to reassign the replicas of a broker that is gone for good";
    }

    private Map<String, TopicInfo> selectedTopics(Brokers kafka, PartitionFilter filter) {
        Map<String, TopicInfo> selected = new HashMap<>();
        TopicPattern pattern = new TopicPattern(filter.topic() == null ? "*" : filter.topic());
        Set<String> denied = new TreeSet<>();
        kafka.topics(denied::add).forEach((id, info) -> {
            if (pattern.matches(KafkaMapping.uuid(id), info.name())) {
                selected.put(info.name(), info);
            }
        });
        denied.removeIf(name -> !pattern.matches(new UUID(0, 0), name));
        if (!denied.isEmpty()) {
            throw CommandException.refused("cannot tell whether " + Formats.some(denied) + " use tiered storage,"
                    + " because this login lacks DescribeConfigs on them. Choose other topics with --topic, or use"
                    + " another login. " + Acls.ADVICE);
        }
        return selected;
    }

    /** The list is also for logins that may not see the group. */
    private void loadSaved(Partitions partitions, Predicate<TopicPartition> wanted, ProgressDisplay progress) {
        try {
            partitions.loadSaved(wanted);
        } catch (CommandException e) {
            if (cure || e.exitCode() != ExitCode.KAFKA) {
                throw e;
            }
            progress.warning("did not look for an unfinished cure: " + e.getMessage());
        }
    }

    private static boolean isEndangered(PartitionReplicas partition) {
        return partition.need() == CureStep.CANCELLATION;
    }

    private boolean cure(Cure cure, List<PartitionReplicas> affected, Brokers kafka, ProgressDisplay progress) {
        List<TopicPartition> ledLate = affected.stream()
                .filter(partition -> partition.is(Kind.LATE, partition.leader()))
                .map(PartitionReplicas::name)
                .toList();
        if (!ledLate.isEmpty()) {
            progress.warning("a late replica has led " + Formats.some(ledLate) + ", so consumer groups may have skipped"
                    + " records (docs/guides/late-replicas.md#check-the-consumer-groups)");
        }
        // A cancellation must come before the reassignment finishes, so it cannot wait for the other partitions.
        report(
                affected.stream()
                        .filter(ReplicasCommand::isEndangered)
                        .map(Setback::of)
                        .toList(),
                kafka);
        List<PartitionReplicas> others =
                affected.stream().filter(partition -> !isEndangered(partition)).toList();
        List<Setback> setbacks = cure.run(others, found -> {
            progress.end();
            report(found, kafka);
        });
        int cured = others.size() - setbacks.size();
        progress.line("cured " + Formats.count(cured) + " of " + Formats.count(affected.size(), "partition"));
        return cured == affected.size();
    }

    private void report(List<Setback> setbacks, Brokers kafka) {
        MessageWriter err = new MessageWriter(spec.commandLine().getErr());
        GivingUp givingUp = new GivingUp(kafka, commands);
        Map<List<String>, List<Setback>> bySteps = new LinkedHashMap<>();
        int givenUp = 0;
        for (Setback setback : setbacks) {
            List<String> steps = setback.steps();
            if (steps.isEmpty()) {
                steps = givenUp++ < MOST_GIVEN_UP
                        ? givingUp.steps(setback.partition())
                        : List.of("Run the cure for these partitions alone, with --topic and --partition.");
            }
            bySteps.computeIfAbsent(steps, unused -> new ArrayList<>()).add(setback);
        }
        bySteps.forEach((steps, same) -> {
            same.stream()
                    .limit(MOST_NAMED)
                    .forEach(setback ->
                            err.line("cannot cure " + setback.partition().name() + ": " + setback.cause()));
            if (same.size() > MOST_NAMED) {
                err.line("the same steps apply to " + Formats.count((long) same.size() - MOST_NAMED, "more partition"));
            }
            List<String> shown = new ArrayList<>(steps);
            List<PartitionReplicas> partitions =
                    same.stream().map(Setback::partition).toList();
            var lines = same.get(0).commands();
            for (int step = 0; step < lines.size(); step++) {
                shown.set(step, steps.get(step) + "\n" + lines.get(step).apply(commands, partitions));
            }
            err.steps(shown);
        });
    }
}
