package dev.shelfmark.tool.rollback;

import dev.shelfmark.tool.migrate.shared.Obstacle;
import java.util.List;

/**
 * A way in which Kafka's own manager would lose records.
 *
 * @param problem the facts, without a full stop
 * @param cure whole sentences, which may end in a line break and a command
 */
record Hazard(Obstacle.Kind kind, String problem, String cure) {

    static Hazard of(Obstacle obstacle) {
        return new Hazard(obstacle.kind(), obstacle.problem(), obstacle.cure() + ".");
    }

    static List<String> cures(List<Hazard> losses) {
        return losses.stream().map(Hazard::cure).distinct().toList();
    }

    Obstacle asError() {
        return Obstacle.error(
                kind, problem, cure.replaceFirst("\n(.*)", " '$1'").replaceFirst("[.]$", ""));
    }
}
