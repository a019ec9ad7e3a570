package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static dev.shelfmark.tool.repair.ModelBucket.FILES;
import static dev.shelfmark.tool.repair.ModelCatalogue.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import com.google.common.collect.Streams;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.repair.ModelBucket.Upload;
import dev.shelfmark.tool.support.console.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Somebody who trusts the commands, and does whatever they advise. The {@link Judge} watches each step, and the test
 * fails as soon as a record is lost.
 */
final class Operator {

    /**
     * The kinds of finding whose advice is to delete the objects only if nobody needs their records. Including any
     * other kind excuses nothing. For example, OUTSIDE_LOG gives up only records that are outside the log.
     */
    private static final Set<String> NAMED_LOSSES = Set.of("POSSIBLE_LAST_COPY", "UNDELETED_SEGMENT");

    private static final Pattern ADVISED_OPTION =
            Pattern.compile("--(retire " + TOPIC + "|accept-data-loss " + Shell.CLUSTER + ")");

    private final ModelCluster cluster;
    private final Judge judge;

    /** Whether a repair has changed something and succeeded. */
    boolean hasRepaired;

    /** Whether {@code clean} has deleted a segment's objects. */
    boolean hasDeleted;

    Operator(ModelCluster cluster) {
        this.cluster = cluster;
        this.judge = new Judge(cluster.log, cluster.bucket);
    }

    /** Cleans before the repair as well as after it, because {@code clean} must be safe in either order. */
    void followAdvice() {
        Result check = run("check");
        advisedOptions(check, "clean").ifPresent(this::clean);
        advisedOptions(check, "repair").ifPresent(options -> {
            repair(options);
            advisedOptions(run("check"), "clean").ifPresent(this::clean);
        });
    }

    /** Returns all options with which the findings advise a command; empty if none of them advises it. */
    private static Optional<String> advisedOptions(Result check, String command) {
        String prefix = "shelfmark " + command;
        return check.values("command").stream()
                .filter(advice -> advice.startsWith(prefix))
                .map(advice -> advice.substring(prefix.length()))
                .distinct()
                .reduce(String::concat);
    }

    /** Makes a plan, and applies it. */
    void clean(String options) {
        String command = "clean" + options + " --plan " + cluster.bucket.directory.resolveSibling("plan");
        Result plan = run(command);
        if (plan.exit() == 0) {
            List<Upload> sacrificed = rowsOf(plan).stream()
                    .filter(row -> NAMED_LOSSES.contains(row.kind()) && options.contains(row.kind()))
                    .flatMap(row -> row.upload().stream())
                    .toList();
            int before = cluster.bucket.stored().size();
            watch(() -> run(command + " --yes").exits(0), sacrificed);
            hasDeleted |= cluster.bucket.stored().size() < before;
        }
    }

    /** A repair deletes no objects itself, so the judge watches what the leader does with the repaired rows. */
    void repair(String options) {
        Set<Upload> doomedAnyway = Sets.union(Set.copyOf(cluster.dueForDeletion()), markedForDeletion());
        Runnable repairAndCarryOn = () -> {
            Result repair = insistOn("repair --yes --wait 0s" + options);
            boolean hasSucceeded = repair.exit() == 0;
            hasRepaired |= hasSucceeded
                    && rowsOf(repair).stream().anyMatch(row -> row.result().equals("repaired"));
            Sets.difference(markedForDeletion(), doomedAnyway).forEach(upload -> cluster.delete(upload, FILES));
            if (hasSucceeded && !cluster.isTiered()) {
                // The worst order, because the leader's disk is then the only copy of the records.
                clean("");
                cluster.turnTieringOn();
            }
        };
        watch(repairAndCarryOn, List.of());
    }

    /** Repeats a command that fails, for as long as it names another option to add. */
    private Result insistOn(String command) {
        Result result = run(command);
        return ADVISED_OPTION
                .matcher(result.err())
                .results()
                .map(MatchResult::group)
                .filter(option -> result.exit() != 0 && !command.contains(option))
                .findFirst()
                .map(option -> insistOn(command + " " + option))
                .orElse(result);
    }

    private Set<Upload> markedForDeletion() {
        return new LinkedHashSet<>(cluster.uploadsWhoseRow(row -> row.state() == DELETE_SEGMENT_STARTED));
    }

    private void watch(Runnable action, List<Upload> sacrificed) {
        assertThat(judge.recordsLostBy(action, sacrificed))
                .as(() -> "records that have lost their last copy at the end of this history:\n" + cluster.story())
                .isEmpty();
    }

    private Result run(String command) {
        Result result = cluster.run(command);
        cluster.tell("$ shelfmark " + command + " (exit code " + result.exit() + ")");
        assertThat(result.exit()).as(() -> cluster.story() + result.err()).isIn(0, 1);
        rowsOf(result).forEach(row -> cluster.tell("    " + row));
        return result;
    }

    /** A finding about the partition, as a command has printed it. */
    private record Row(String kind, Optional<Upload> upload, String result, String detail) {
        @Override
        public String toString() {
            return kind + upload.map(found -> " " + found).orElse("") + ", " + result + ": " + detail;
        }
    }

    private List<Row> rowsOf(Result output) {
        try {
            return Streams.stream(Json.MAPPER.readTree(output.out()))
                    .filter(row -> row.hasNonNull("partition"))
                    .map(row -> new Row(
                            row.path("kind").asText(),
                            upload(row.path("segmentId").asText()),
                            row.path("result").asText(),
                            row.path("detail").asText()))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(output.terminal(), e);
        }
    }

    private Optional<Upload> upload(String segmentId) {
        return cluster.bucket.uploads.stream()
                .filter(upload -> TextualId.of(upload.id()).equals(segmentId))
                .findAny();
    }
}
