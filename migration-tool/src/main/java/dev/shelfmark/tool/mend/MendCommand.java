package dev.shelfmark.tool.mend;

import dev.shelfmark.tool.cli.BrokerOptions;
import dev.shelfmark.tool.cli.ToolCommand;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.console.OutputOption;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.Brokers;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The base of the commands that compare a cluster's catalogue with the remote storage, with or without its brokers. */
public abstract class MendCommand extends ToolCommand {

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Mixin
    protected final SourceOptions source = new SourceOptions();

    @Mixin
    protected final LayoutOptions layout = new LayoutOptions();

    @Mixin
    protected final OutputOption output = new OutputOption();

    @Option(
            names = "--cluster",
            paramLabel = "ID",
            description = "The Kafka cluster; not needed with --bootstrap-server.")
    private @Nullable String cluster;

    protected MendCommand(ToolContext context) {
        super(context);
    }

    /** Connects to the brokers; null if the options name none. */
    protected final @Nullable Brokers connect() {
        return brokers.connection().map(context.brokers()::connect).orElse(null);
    }

    /** The cluster that the brokers form, or else the one that the options name. */
    protected final String clusterId(@Nullable Brokers asked) {
        if (asked == null) {
            if (cluster == null) {
                throw ToolFailure.usage("no cluster given: add --bootstrap-server HOST:PORT or --cluster ID");
            }
            return cluster;
        }
        String told = asked.clusterId();
        if (cluster != null && !cluster.equals(told)) {
            throw ToolFailure.refused("the brokers form the cluster " + told + ", not " + cluster);
        }
        return told;
    }
}
