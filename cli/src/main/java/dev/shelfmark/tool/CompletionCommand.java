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
        description = "Prints a Bash script that provides tab completion for commands, options and their values.",
        footer = {
            "",
            "Example: enable completion in this shell, or add the line to ~/.bashrc",
            "  source <(shelfmark completion)"
        })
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
