package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static dev.shelfmark.tool.repair.ModelBucket.FILES;
import static dev.shelfmark.tool.repair.ModelCatalogue.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.repair.ModelBucket.Upload;
import dev.shelfmark.tool.repair.ModelLog.Message;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Somebody who trusts the commands, and does whatever they advise until {@code check} is green. The {@link Judge} watches
 * each step.
 */
final class Operator {

    private static final int MOST_ROUNDS = 6;

    /**
     * The kinds of finding whose advice is to delete the objects only if nobody needs their records. Including any
     * other kind excuses nothing. For example, OUTSIDE_LOG gives up only records that are outside the log.
     */
    private static final Set<String> NAMED_LOSSES = Set.of("POSSIBLE_LAST_COPY", "UNDELETED_SEGMENT");

    private static final String WITH_EARLIER_LOG = " --include EARLIER_LOG";

    private static final Pattern ADVISED_OPTION =
            Pattern.compile("--(retire " + TOPIC + "|accept-data-loss " + Shell.CLUSTER + ")");
    private static final Pattern GIVEN_UP = Pattern.compile("gave up offsets (\\d+) to (\\d+)");
    private static final Pattern GIVEN_UP_OF_EARLIER_LOG = Pattern.compile("gave up .* of the earlier log");

    private final ModelCluster cluster;
    private final Judge judge;

    /** Whether a repair has changed something and succeeded. */
    boolean hasRepaired;

    /** Whether {@code clean} has deleted a segment's objects. */
    boolean hasDeleted;

    Operator(ModelCluster cluster) {
        this.cluster = cluster;
        this.judge = new Judge(cluster);
    }

    /** Acts on the findings once a day, while the cluster carries on, until there are none. */
    void followAdvice() {
        List<Printed> findings = check();
        for (int round = 0; round < MOST_ROUNDS && !findings.isEmpty(); round++) {
            actOn(findings);
            cluster.carryOnForADay();
            findings = check();
        }
        judge.requireNo("findings that the advice does not end", findings);
        judge.requireIntactRecordsToBeReadable();
    }

    boolean hasGivenUp(Message message) {
        return judge.isGivenUp(message);
    }

    private List<Printed> check() {
        Result check = run("check --compare --read-data --broker-config " + cluster.brokerFile);
        List<Printed> findings = Printed.in(check, cluster.bucket);
        assertThat(check.exit()).as(() -> cluster.story() + check.err()).isEqualTo(findings.isEmpty() ? 0 : 1);
        judge.examine(findings);
        return findings;
    }

    /** Cleans before the repair as well as after it, because {@code clean} must be safe in either order. */
    private void actOn(List<Printed> findings) {
        advisedOptions(findings, "clean").ifPresent(this::clean);
        Optional<String> repair = advisedOptions(findings, "repair");
        repair.ifPresent(this::repair);
        List<Printed> left = repair.isPresent() ? check() : findings;
        left.forEach(this::actByHand);
        // The advice for these two kinds ends with --retire, once the operator has saved what can be saved.
        if (left.stream().anyMatch(finding -> finding.kind().equals("GAP"))) {
            repair(" --retire " + TOPIC);
        }
        if (left.stream().anyMatch(finding -> finding.kind().equals("EARLIER_LOG"))) {
            repair(" --retire " + TOPIC + WITH_EARLIER_LOG);
        }
        if (repair.isPresent()) {
            advisedOptions(left, "clean").ifPresent(this::clean);
        }
    }

    /** Returns all options with which the findings advise a command; empty if none of them advises it. */
    private static Optional<String> advisedOptions(List<Printed> findings, String command) {
        String prefix = "shelfmark " + command;
        return findings.stream()
                .map(Printed::command)
                .filter(advice -> advice.startsWith(prefix))
                .map(advice -> advice.substring(prefix.length()))
                .distinct()
                .reduce(String::concat);
    }

    /** Does what docs/guides/repair.md says about a finding that comes with no command of ours. */
    private void actByHand(Printed finding) {
        if (finding.command().startsWith("shelfmark")) {
            return;
        }
        switch (finding.kind()) {
            case "DAMAGED_SEGMENT", "DAMAGED_ROW" ->
                // The guide's first step is to restore the objects, which shows if they are not at fault.
                finding.upload().filter(upload -> !upload.isIntact()).ifPresent(this::moveOutOfBucket);
            case "ONLY_LOCAL" -> {
                cluster.tell("the operator copies the records to another topic");
                cluster.applyLocalRetention();
            }
            case "UNREADABLE_TOPIC" -> {
                if (finding.command().startsWith("kafka-delete-records.sh")) {
                    judge.watch(() -> cluster.deleteRecordsBefore(finding.last() + 1), List.of());
                }
            }
            case "PURGE_BACKLOG" -> cluster.purgeDeletedRows();
            default -> {
                // The other findings end by themselves, or with the advice for another one.
            }
        }
    }

    private void moveOutOfBucket(Upload damaged) {
        judge.watch(() -> cluster.loseObjects(damaged, FILES), List.of());
    }

    /** Makes a plan, and applies it. */
    void clean(String options) {
        String command = "clean" + options + " --plan " + cluster.bucket.directory.resolveSibling("plan");
        Result plan = run(command);
        if (plan.exit() == 0) {
            List<Upload> sacrificed = Printed.in(plan, cluster.bucket).stream()
                    .filter(row -> NAMED_LOSSES.contains(row.kind()) && options.contains(row.kind()))
                    .flatMap(row -> row.upload().stream())
                    .toList();
            int before = cluster.bucket.stored().size();
            judge.watch(() -> run(command + " --yes").exits(0), sacrificed);
            hasDeleted |= cluster.bucket.stored().size() < before;
        }
    }

    /** A repair deletes no objects itself, so the judge watches what the leader does with the repaired rows. */
    void repair(String options) {
        Set<Upload> doomedAnyway = Sets.union(Set.copyOf(cluster.dueForDeletion()), markedForDeletion());
        Runnable repairAndCarryOn = () -> {
            Set<Upload> toKeep = options.contains(WITH_EARLIER_LOG) ? Set.of() : judge.earlierLog();
            Result repair = insistOn("repair --yes --wait 0s --compare" + options);
            judge.requireKept(toKeep);
            boolean hasSucceeded = repair.exit() == 0;
            String done = options.contains(WITH_EARLIER_LOG) ? "given up" : "repaired";
            hasRepaired |= hasSucceeded && repair.values("result").contains(done);
            Sets.difference(markedForDeletion(), doomedAnyway).forEach(upload -> cluster.delete(upload, FILES));
            if (hasSucceeded && !cluster.isTiered()) {
                // The worst order, because the leader's disk is then the only copy of the records.
                clean("");
                cluster.turnTieringOn();
            }
        };
        judge.watch(repairAndCarryOn, List.of());
    }

    /** Repeats a command that fails, for as long as it names another option to add. */
    private Result insistOn(String command) {
        Set<Upload> earlierLog = judge.earlierLog();
        Result result = run(command);
        boolean mayLoseSome = command.contains(WITH_EARLIER_LOG)
                || GIVEN_UP_OF_EARLIER_LOG.matcher(result.err()).find();
        GIVEN_UP.matcher(result.err()).results().forEach(gap -> {
            int first = Integer.parseInt(gap.group(1));
            int last = Integer.parseInt(gap.group(2));
            judge.noteGivenUp(first, last);
            judge.requireKeptBeside(first, last, mayLoseSome ? Set.of() : earlierLog);
        });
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

    private Result run(String command) {
        Result result = cluster.run(command);
        cluster.tell("$ shelfmark " + command + " (exit code " + result.exit() + ")");
        assertThat(result.exit()).as(() -> cluster.story() + result.err()).isIn(0, 1);
        Printed.in(result, cluster.bucket).forEach(finding -> cluster.tell("    " + finding));
        if (command.startsWith("repair")) {
            result.err()
                    .lines()
                    .filter(line -> !line.startsWith("note"))
                    .reduce((earlier, last) -> last)
                    .ifPresent(last -> cluster.tell("    > " + last));
        }
        return result;
    }
}
