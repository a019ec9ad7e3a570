package dev.shelfmark.tool.storage.reader;

import dev.shelfmark.tool.storage.reader.SuccessiveLogs.Period;
import dev.shelfmark.tool.support.cli.SameCommand;
import dev.shelfmark.tool.support.console.Formats;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Lets the operator choose among the logs of partitions that have started again. Leader epochs differ from partition to
 * partition, but disks are lost at one time, so a single time chooses a log in every partition.
 */
public final class LogChoice {
    public static final String OPTION = "--uploaded-before";

    /** A log that can be chosen, without its rows. */
    public record Candidate(String partition, OffsetRange offsets, Period period) {
        public static Candidate of(String partition, SuccessiveLogs.Log log) {
            return new Candidate(partition, log.offsets(), log.period());
        }

        @Override
        public String toString() {
            return partition + " (offsets " + offsets + ")";
        }
    }

    private final List<Candidate> candidates;

    public LogChoice(List<Candidate> candidates) {
        this.candidates = List.copyOf(candidates);
    }

    /**
     * Returns as few times as are needed to choose each log, earliest first. A log was lost between its last upload and
     * the next log's first, so this is the greedy search for points that lie in all of these intervals.
     */
    public List<Instant> times() {
        List<Period> periods = candidates.stream().map(Candidate::period).toList();
        List<Instant> times = new ArrayList<>();
        while (!periods.isEmpty()) {
            long untilMs = periods.stream().mapToLong(Period::untilMs).min().orElseThrow();
            long lastUploadMs = periods.stream()
                    .mapToLong(Period::lastUploadMs)
                    .filter(timeMs -> timeMs < untilMs)
                    .max()
                    .orElseThrow();
            Instant exact = Instant.ofEpochMilli(untilMs == Long.MAX_VALUE ? lastUploadMs + 1_000 : untilMs);
            Instant round = exact.truncatedTo(ChronoUnit.SECONDS);
            times.add(round.toEpochMilli() > lastUploadMs ? round : exact);
            periods = periods.stream()
                    .filter(period -> period.lastUploadMs() >= untilMs)
                    .toList();
        }
        return times;
    }

    /**
     * Returns a step for each of the {@link #times}, which names its logs and ends in the command that chooses them.
     *
     * @param verb what the command does with the logs, such as "copy"
     */
    public List<String> steps(String verb, CommandSpec command) {
        return times().stream()
                .map(time ->
                        "To " + verb + " " + describe(time) + ":\n" + SameCommand.with(command, OPTION + " " + time))
                .toList();
    }

    private String describe(Instant time) {
        List<Candidate> chosen = candidates.stream()
                .filter(candidate -> candidate.period().includes(time.toEpochMilli()))
                .toList();
        Period last = chosen.stream()
                .map(Candidate::period)
                .max(Comparator.comparingLong(Period::lastUploadMs))
                .orElseThrow();
        return Formats.some(chosen) + ", last uploaded at " + Formats.time(Instant.ofEpochMilli(last.lastUploadMs()));
    }
}
