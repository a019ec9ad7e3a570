package dev.shelfmark.tool;

import dev.shelfmark.tool.support.cli.ToolContext;
import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine;

/** The whole command, as its main class puts it together. */
public final class AllCommands implements Commands {

    @Override
    public List<Class<?>> list() {
        return Shelfmark.COMMANDS;
    }

    @Override
    public CommandLine parser(String command, ToolContext context, PrintWriter out, PrintWriter err) {
        return Shelfmark.commandLine(context, out, err, command);
    }
}
