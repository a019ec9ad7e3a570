package dev.shelfmark.tool.cli;

import dev.shelfmark.tool.cli.console.EscapingWriter;
import dev.shelfmark.tool.cli.console.ProgressDisplay;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** The base of the commands that use a store. */
public abstract class ToolCommand implements Callable<Integer> {

    @Mixin
    private final TargetOptions targetOptions = new TargetOptions();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    protected final ToolContext context;
    private @Nullable Target target;
    private @Nullable ProgressDisplay progress;

    protected ToolCommand(ToolContext context) {
        this.context = context;
    }

    /** Returns the store that the options name, without connecting. */
    protected final Target target() {
        if (target == null) {
            target = targetOptions.target(context);
        }
        return target;
    }

    /** Closes what the command has opened of the store. */
    public final void closeTarget() {
        if (target != null) {
            target.close();
            target = null;
        }
    }

    protected final PrintWriter out() {
        return new EscapingWriter(spec.commandLine().getOut());
    }

    protected final PrintWriter err() {
        return new EscapingWriter(spec.commandLine().getErr());
    }

    protected final ProgressDisplay progress() {
        if (progress == null) {
            progress = new ProgressDisplay(spec.commandLine().getErr(), context.terminal(), System::nanoTime);
        }
        return progress;
    }
}
