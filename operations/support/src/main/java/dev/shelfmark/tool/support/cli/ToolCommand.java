package dev.shelfmark.tool.support.cli;

import dev.shelfmark.store.StoreContext.Role;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.tool.support.console.EscapingWriter;
import dev.shelfmark.tool.support.console.MessageWriter;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** The base class of commands that use a store. */
public abstract class ToolCommand implements Callable<Integer> {

    @Mixin
    private final ConfigOption config = new ConfigOption();

    @Mixin
    private final StoreOptions targetOptions = new StoreOptions();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    private int exitCode;
    private @Nullable StoreHandle target;

    /** A command that connects again and again, such as the monitor, gives each warning about the store once. */
    private final Set<String> saidOfTheStore = ConcurrentHashMap.newKeySet();

    private @Nullable Brokers connected;
    private @Nullable ProgressDisplay progress;

    /** Does the work. The store is closed afterwards. */
    protected abstract void run();

    /** Whether the command changes neither the store nor the tiered data, so that a read-only login is safe for it. */
    protected boolean onlyReads() {
        return false;
    }

    @Override
    public final Integer call() {
        try {
            run();
            return exitCode;
        } catch (CommandException e) {
            // An error such as "no such topic" may only mean that the copy lacks the topic's segments.
            warnIfCopyIsIncomplete();
            throw e;
        } finally {
            progress().end();
            if (target != null) {
                target.close();
            }
            if (connected != null) {
                connected.close();
            }
        }
    }

    /** Sets the exit code of a command that ends without a failure. */
    protected final void exitWith(int code) {
        exitCode = code;
    }

    protected final ToolContext context() {
        return ToolContext.of(spec);
    }

    protected final CommandSpec spec() {
        return spec;
    }

    /**
     * Connects a command that reads to its brokers, which choose the cluster unless the operator has named one. The
     * connection is closed when the command ends.
     *
     * @return null if no brokers are configured, or if they belong to another cluster than the chosen one
     */
    protected final @Nullable Brokers chooseCluster(ClusterOption cluster, BrokerOptions options) {
        if (namesStore()) {
            // A fault of the store shows at once, whereas brokers that are down keep us waiting.
            target().listing().verify();
        }
        Brokers brokers = options.connect(context(), null);
        connected = brokers;
        if (brokers == null) {
            return null;
        }
        cluster.defaultTo(clusterOf(brokers));
        if (!cluster.excludesBrokers()) {
            return brokers;
        }
        String mismatch = "the brokers belong to cluster " + brokers.clusterId() + ", not " + cluster.id();
        if (!namesStore()) {
            throw CommandException.refused(mismatch + "; check the address and the cluster's id");
        }
        err().note(mismatch + ", so the answer comes from the catalogue alone");
        return null;
    }

    private String clusterOf(Brokers brokers) {
        try {
            return brokers.clusterId();
        } catch (CommandException e) {
            throw namesStore() && e.exitCode() == ExitCode.KAFKA
                    ? CommandException.as(e, e.getMessage() + ". To work without them, add --bootstrap-server none")
                    : e;
        }
    }

    /** Makes {@link #target} a copy of Kafka's metadata topic if no store is configured. */
    protected final void useMetadataTopicIfNoStore(@Nullable Brokers brokers) {
        if (namesStore()) {
            return;
        }
        if (brokers == null) {
            throw CommandException.usage(
                    "neither brokers nor a store are configured. To read Kafka's metadata topic, add"
                            + " --bootstrap-server HOST:PORT. To read Shelfmark's catalogue, use --config FILE (or "
                            + ConfigOption.VARIABLE + ") with a file that sets 'store'");
        }
        useMetadataTopic(brokers);
    }

    private void useMetadataTopic(Brokers brokers) {
        target = new StoreHandle(topicCopyOpener().copyMetadataTopic(brokers, progress()), target, context(), err());
    }

    /**
     * Makes {@link #target} current for the chosen clusters. It becomes a copy of Kafka's metadata topic if that is the
     * source of truth.
     *
     * @param brokers the result of {@link #chooseCluster}
     * @throws CommandException if the rows of a chosen cluster are outdated, and its topic cannot be read instead
     */
    protected final void useSourceOfTruth(ClusterOption cluster, @Nullable Brokers brokers) {
        useMetadataTopicIfNoStore(brokers);
        List<String> chosen = chosenClusters(cluster);
        for (String id : chosen) {
            String why = target().whyOutdated(id, brokers).orElse(null);
            if (why == null) {
                continue;
            }
            if (brokers == null || !chosen.equals(List.of(brokers.clusterId()))) {
                throw CommandException.refused("the catalogue is outdated, because " + why
                        + ". To read that topic, name the cluster's brokers with --bootstrap-server"
                        + (chosen.size() > 1 ? ", and ask about one cluster at a time with --cluster ID" : ""));
            }
            try {
                useMetadataTopic(brokers);
            } catch (CommandException e) {
                throw CommandException.as(e, why + ", but that topic cannot be used: " + e.getMessage());
            }
            err().note(why + ", so the answer comes from that topic");
        }
    }

    /** Returns the ids of the chosen clusters. A single one need not be registered. */
    protected final List<String> chosenClusters(ClusterOption cluster) {
        String id = cluster.id();
        return id != null
                ? List.of(id)
                : target().listing().clusters().stream()
                        .map(ClusterRecord::clusterId)
                        .toList();
    }

    /** Whether the operator intends to use a store, rather than Kafka's metadata topic. */
    protected final boolean namesStore() {
        return targetOptions.namesStore(config, context());
    }

    protected final TopicCopy.Opener topicCopyOpener() {
        return (TopicCopy.Opener) spec.root().userObject();
    }

    /** If the command has read a copy of the metadata topic that may be incomplete, says why and sets the exit code. */
    protected final void warnIfCopyIsIncomplete() {
        Optional<TopicCopy> copy = Optional.ofNullable(target).flatMap(StoreHandle::copy);
        for (String problem : copy.map(TopicCopy::problemsSoFar).orElse(List.of())) {
            progress().warning("the result may be incomplete, because " + problem);
            if (exitCode == ExitCode.OK.code()) {
                exitWith(ExitCode.REFUSED.code());
            }
        }
    }

    /** Returns the store that the options name, without connecting. */
    protected final StoreHandle target() {
        if (target == null) {
            target = newTarget();
        }
        return target;
    }

    /** Like {@link #target}, but reads the password again and returns a handle that the caller must close. */
    protected final StoreHandle newTarget() {
        Messages once = text -> {
            if (saidOfTheStore.add(text)) {
                err().line(text);
            }
        };
        return targetOptions.target(config, onlyReads() ? Role.READER : Role.COMMAND, context(), once);
    }

    protected final PrintWriter out() {
        return new EscapingWriter(spec.commandLine().getOut());
    }

    protected final MessageWriter err() {
        return new MessageWriter(spec.commandLine().getErr());
    }

    protected final ProgressDisplay progress() {
        if (progress == null) {
            progress =
                    new ProgressDisplay(spec.commandLine().getErr(), context().terminal(), System::nanoTime);
        }
        return progress;
    }
}
