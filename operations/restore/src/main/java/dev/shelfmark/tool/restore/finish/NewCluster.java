package dev.shelfmark.tool.restore.finish;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.KafkaClients;
import dev.shelfmark.tool.support.kafka.KafkaLeaders;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.RetriableException;

/**
 * Sends the requests of {@code restore finish}. The brokers may still be starting, so every request is repeated after a
 * retriable error.
 */
final class NewCluster {
    static final Duration PAUSE = Duration.ofMillis(200);

    /** The way out if a node has not started from its restored directories. */
    static final List<String> START_AGAIN = List.of(
            "Stop all nodes, and empty their directories.",
            "Copy the restored directories again, with their hidden files.",
            "Start the nodes, and run this command again.");

    private final KafkaClients kafka;
    private final Duration timeout;
    private final ProgressDisplay progress;
    private final BooleanSupplier stopped;

    /** @param timeout how long to wait at each step */
    NewCluster(KafkaClients kafka, Duration timeout, ProgressDisplay progress, BooleanSupplier stopped) {
        this.kafka = kafka;
        this.timeout = timeout;
        this.progress = progress;
        this.stopped = stopped;
    }

    KafkaClients kafka() {
        return kafka;
    }

    Duration timeout() {
        return timeout;
    }

    ProgressDisplay progress() {
        return progress;
    }

    Admin admin() {
        return kafka.admin();
    }

    /** Waits until a condition holds, and returns whether it does. */
    boolean await(String step, BooleanSupplier condition) {
        return Deadline.in(timeout).await(PAUSE, () -> {
            showStep(step);
            return condition.getAsBoolean();
        });
    }

    /**
     * Sends a request until it succeeds, or fails for good.
     *
     * @param action completes "the brokers could not"
     */
    <T> T call(String action, Supplier<Future<T>> request) {
        List<T> answer = new ArrayList<>();
        AtomicReference<CommandException> failure = new AtomicReference<>();
        boolean isAnswered = await("waiting to " + action, () -> {
            try {
                return answer.add(kafka.get(action, request.get()));
            } catch (CommandException e) {
                e.rethrowUnlessCausedBy(RetriableException.class);
                failure.set(e);
                return false;
            }
        });
        if (!isAnswered) {
            throw Objects.requireNonNull(failure.get());
        }
        return answer.get(0);
    }

    /**
     * Like {@link #call}, for a request that goes to the leaders of some partitions.
     *
     * @param request receives its time limit in milliseconds
     */
    <T> T callLeaders(String action, Collection<TopicPartition> partitions, IntFunction<Future<T>> request) {
        return call(action, () -> request.apply(kafka.awaitLeaders(partitions)));
    }

    List<Integer> runningBrokers() {
        return call("list the brokers", () -> admin().describeCluster().nodes()).stream()
                .map(broker -> broker.id())
                .toList();
    }

    Function<Plan.Partition, ListOffsetsResultInfo> offsets(List<Plan.Partition> partitions, OffsetKind kind) {
        Set<TopicPartition> names =
                partitions.stream().map(Plan.Partition::name).collect(Collectors.toSet());
        var found = call(
                "list offsets", () -> CompletableFuture.completedFuture(new KafkaLeaders(kafka).offsets(names, kind)));
        return partition ->
                Objects.requireNonNull(found.get(partition.name())).orFail("list the offsets of " + partition.name());
    }

    /** Sets some settings of a topic, a group or the brokers, and leaves the others as they are. */
    void configure(String action, ConfigResource resource, Map<String, String> settings) {
        Collection<AlterConfigOp> operations = settings.entrySet().stream()
                .map(each ->
                        new AlterConfigOp(new ConfigEntry(each.getKey(), each.getValue()), AlterConfigOp.OpType.SET))
                .toList();
        call(
                action,
                () -> admin().incrementalAlterConfigs(Map.of(resource, operations))
                        .all());
    }

    /** Shows what the command is doing, and fails if it has been asked to stop. */
    void showStep(String text) {
        if (stopped.getAsBoolean()) {
            throw CommandException.refused("stopped; run this again to finish the restore");
        }
        progress.showStatus(() -> text);
    }
}
