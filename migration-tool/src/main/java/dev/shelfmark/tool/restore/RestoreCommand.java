package dev.shelfmark.tool.restore;

import dev.shelfmark.tool.restore.topic.RestoreTopicCommand;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** {@code shelfmark restore}: holds the two steps of a cluster's restore, and the restore of a topic. */
@Command(
        name = "restore",
        subcommands = {RestoreClusterCommand.class, RestoreFinishCommand.class, RestoreTopicCommand.class},
        synopsisSubcommandLabel = "COMMAND",
        description =
                "Brings a Kafka cluster back from the remote storage after all its disks were lost. docs/restore.md has the steps."
                        + " Also brings back a deleted topic: see docs/restore-topic.md.",
        footer = {"", "Example:", "  shelfmark restore cluster --help"})
public final class RestoreCommand implements Callable<Integer> {
    @Override
    public Integer call() {
        throw CommandException.usage(
                "name a step: 'shelfmark restore cluster' before the new nodes start, or 'shelfmark restore finish' afterwards;"
                        + " or 'shelfmark restore topic' for a deleted topic");
    }
}
