package dev.shelfmark.tool.migrate.shared;

import dev.shelfmark.tool.support.console.Column;
import dev.shelfmark.tool.support.console.Column.Form;
import dev.shelfmark.tool.support.console.EscapingWriter;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import java.io.PrintWriter;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/** Prints lists of obstacles, and stops a command because of them. */
public final class Obstacles {

    public static final List<Column<Obstacle>> COLUMNS = List.of(
            Column.of("severity", Obstacle::severity),
            Column.of("kind", Obstacle::kind),
            Column.of("problem", Obstacle::problem, Form.NOTE),
            Column.of("cure", Obstacle::cure, Form.NOTE));

    private Obstacles() {}

    /** Prints obstacles as text, errors first. */
    public static void print(List<Obstacle> obstacles, PrintWriter out) {
        for (Obstacle obstacle : errorsFirst(obstacles)) {
            String label = obstacle.blocks() ? "error    " : "warning  ";
            String before = obstacle.problem() + ". ";
            for (String step : obstacle.steps()) {
                List<String> lines = step.lines().toList();
                Formats.wrap(out, label, 9, " ", before + lines.get(0));
                // A command is meant to be copied, so it is not wrapped.
                lines.stream()
                        .skip(1)
                        .forEach(command -> out.println(" ".repeat(11) + EscapingWriter.oneLine(command)));
                label = " ".repeat(9);
                before = "";
            }
        }
    }

    public static List<Obstacle> errorsFirst(List<Obstacle> obstacles) {
        return obstacles.stream()
                .sorted(Comparator.comparing(Obstacle::severity))
                .toList();
    }

    /**
     * Fails if any obstacle is an error. A single error becomes the exception's message, while several are first listed
     * on {@code progress}.
     */
    public static void requireNone(List<Obstacle> obstacles, ProgressDisplay progress) {
        List<Obstacle> errors = obstacles.stream().filter(Obstacle::blocks).toList();
        if (errors.isEmpty()) {
            return;
        }
        Obstacle first = errors.get(0);
        if (errors.size() == 1) {
            throw first.toFailure(first.text() + ". Nothing was changed");
        }
        errors.forEach(error -> progress.line("error: " + error.text()));
        throw first.toFailure(
                "cannot continue because of the " + errors.size() + " obstacles above. Nothing was changed");
    }

    /**
     * Stops the command with the steps of all these errors, each step once.
     *
     * @param summary the message if there are several errors, whose problems are first listed on {@code progress}
     */
    public static void stopWithSteps(List<Obstacle> errors, String summary, ProgressDisplay progress) {
        Obstacle first = errors.get(0);
        if (errors.size() == 1) {
            throw first.toFailureWithSteps();
        }
        errors.forEach(error -> progress.line("error: " + error.problem()));
        throw first.toFailure(summary)
                .withSteps(errors.stream()
                        .flatMap(error -> error.steps().stream())
                        .distinct()
                        .toList());
    }

    /** Lists the first few elements, as in "a, b, c and 4 more". */
    public static String some(Collection<?> things) {
        return Formats.some(things, 3);
    }
}
