package dev.shelfmark.tool.migrate.run;

import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacles;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.console.OutputOption;
import dev.shelfmark.tool.support.failure.ExitCode;
import java.io.PrintWriter;
import java.util.List;

/** Prints the result of {@code --dry-run} and of {@code check-broker}. */
public final class CheckResult {

    private CheckResult() {}

    /** Prints the obstacles and a verdict, and returns the exit code. */
    public static int print(List<Obstacle> obstacles, Migration run, PrintWriter out) {
        return print(obstacles, "cluster " + run.clusterId(), run.options().output, out, run.progress());
    }

    /** The same for any subject, with which the verdict begins. */
    public static int print(
            List<Obstacle> obstacles, String subject, OutputOption output, PrintWriter out, Messages messages) {
        if (output.isTable()) {
            Obstacles.print(obstacles, out);
        } else {
            output.print(Obstacles.COLUMNS, Obstacles.errorsFirst(obstacles), out);
        }
        out.flush();
        long errors = obstacles.stream().filter(Obstacle::blocks).count();
        boolean isPartial = obstacles.stream().anyMatch(obstacle -> obstacle.kind() == Obstacle.Kind.NOT_TRIED);
        messages.line(subject + ": " + (errors == 0 ? "no obstacles" : Formats.count(errors, "obstacle"))
                + ", " + Formats.count(obstacles.size() - errors, "warning")
                + (isPartial ? ". Not everything could be tested" : "") + ". Nothing was changed");
        return errors == 0 ? ExitCode.OK.code() : ExitCode.REFUSED.code();
    }
}
