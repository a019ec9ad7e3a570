package dev.shelfmark.tool;

import dev.shelfmark.tool.support.cli.ToolContext;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code shelfmark completion}: prints picocli's script for tab completion. */
@Command(
        name = "completion",
        description = "Prints the script with which Bash completes the commands, their options and their values.",
        footer = {"", "Example: for this shell, or in ~/.bashrc", "  source <(shelfmark completion)"})
final class CompletionCommand implements Runnable {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public void run() {
        CommandLine running = spec.commandLine();
        // The running parser knows only this command.
        CommandLine all = Shelfmark.commandLine(ToolContext.of(spec), running.getOut(), running.getErr());
        running.getOut().print(AutoComplete.bash(all.getCommandName(), all));
    }
}
