package dev.shelfmark.tool.support.cli;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.tool.support.console.EscapingWriter;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import java.io.PrintWriter;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** The base of the commands that use a store. */
public abstract class ToolCommand implements Callable<Integer> {

    @Mixin
    private final ConfigOption config = new ConfigOption();

    @Mixin
    private final StoreOptions targetOptions = new StoreOptions();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    private int exitCode;
    private @Nullable StoreHandle target;
    private @Nullable ProgressDisplay progress;

    /** Does the work. The store is closed afterwards. */
    protected abstract void run();

    @Override
    public final Integer call() {
        try {
            run();
            return exitCode;
        } finally {
            progress().end();
            if (target != null) {
                target.close();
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

    /** Returns a setting of {@link CommandKeys}; empty if the configuration file lacks it. */
    protected final Optional<String> setting(String key) {
        return config.setting(key);
    }

    /** Returns whether a configuration file is given, and chooses a store. */
    protected final boolean namesStore() {
        return config.file()
                .filter(file -> file.pluginSettings().containsKey(RlmmConfig.STORE))
                .isPresent();
    }

    /** Returns the store that the options name, without connecting. */
    protected final StoreHandle target() {
        if (target == null) {
            target = targetOptions.target(config, context(), err());
        }
        return target;
    }

    protected final PrintWriter out() {
        return new EscapingWriter(spec.commandLine().getOut());
    }

    protected final PrintWriter err() {
        return new EscapingWriter(spec.commandLine().getErr());
    }

    protected final ProgressDisplay progress() {
        if (progress == null) {
            progress =
                    new ProgressDisplay(spec.commandLine().getErr(), context().terminal(), System::nanoTime);
        }
        return progress;
    }
}
