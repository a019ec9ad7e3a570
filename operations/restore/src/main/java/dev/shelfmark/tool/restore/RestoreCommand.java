package dev.shelfmark.tool.restore;

import dev.shelfmark.tool.restore.cluster.RestoreClusterCommand;
import dev.shelfmark.tool.restore.finish.RestoreFinishCommand;
import dev.shelfmark.tool.restore.topic.RestoreTopicCommand;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** {@code shelfmark restore}: the parent of the subcommands that restore a cluster (in two steps) or a topic. */
@Command(
        name = "restore",
        subcommands = {RestoreClusterCommand.class, RestoreFinishCommand.class, RestoreTopicCommand.class},
        synopsisSubcommandLabel = "COMMAND",
        description = "Restores data from the bucket, either for a Kafka cluster that has lost all its disks"
                + " (docs/guides/restore.md) or for a deleted topic (docs/guides/restore-topic.md).",
        footer = {"", "Example:", "  shelfmark restore cluster --help"})
public final class RestoreCommand implements Callable<Integer> {
    @Override
    public Integer call() {
        throw CommandException.usage(
                "a subcommand is missing. Run 'shelfmark restore cluster' before the new nodes start and"
                        + " 'shelfmark restore finish' afterwards, or 'shelfmark restore topic' for a deleted topic");
    }
}
