package dev.shelfmark.tool.support.cli;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The options {@code --yes} and {@code --dry-run}, for commands that only make their changes when confirmed. */
public final class Confirmation {

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec = CommandSpec.create();

    private boolean yes;
    private boolean dryRun;

    @Option(names = "--dry-run", description = "Only show what would be done. This is the default.")
    void dryRun(boolean given) {
        dryRun = given;
        refuseBoth();
    }

    @Option(names = "--yes", description = "Apply the changes that the dry run shows.")
    void yes(boolean given) {
        yes = given;
        refuseBoth();
    }

    private void refuseBoth() {
        if (yes && dryRun) {
            throw new ParameterException(spec.commandLine(), "give either --yes or --dry-run");
        }
    }

    /** Whether the command may make its changes. */
    public boolean isGiven() {
        return yes;
    }
}
