package dev.shelfmark.tool.restore;

import dev.shelfmark.tool.cli.failure.CommandException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** {@code shelfmark restore}: holds the two steps of a restore. */
@Command(
        name = "restore",
        subcommands = {RestoreClusterCommand.class, RestoreFinishCommand.class},
        synopsisSubcommandLabel = "COMMAND",
        description =
                "Brings a Kafka cluster back from the remote storage after all its disks were lost. docs/restore.md has the steps.",
        footer = {"", "Example:", "  shelfmark restore cluster --help"})
public final class RestoreCommand implements Callable<Integer> {
    @Override
    public Integer call() {
        throw CommandException.usage(
                "name a step: 'shelfmark restore cluster' before the new nodes start, or 'shelfmark restore finish' afterwards");
    }
}
