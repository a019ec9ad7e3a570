package dev.shelfmark.tool.restore.topic;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.storage.reader.LogChoice;
import dev.shelfmark.tool.storage.reader.LogChoice.Candidate;
import dev.shelfmark.tool.storage.reader.SuccessiveLogs;
import dev.shelfmark.tool.support.cli.SameCommand;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.log.EarlierLog;
import dev.shelfmark.tool.support.log.LeaderLog;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/**
 * What could be copied of one topic: the deleted records of the logs that brokers serve, and the logs that no broker
 * serves, because the topic was deleted or a partition has started again. A copy never mixes the two.
 */
final class Sources {
    static final String DELETED_SINCE = "--deleted-since";

    /** The operator's options, each null if it was not given. */
    record Wanted(@Nullable Instant deletedSince, @Nullable Instant uploadedBefore) {
        boolean includes(SegmentRecord row) {
            return row.finished() || deletedSince == null || row.eventTimestampMs() >= deletedSince.toEpochMilli();
        }
    }

    private final Wanted wanted;
    private final List<ListedPartition> partitions = new ArrayList<>();
    private final List<DeletedLog> served = new ArrayList<>();
    private final Map<Candidate, DeletedLog> notServed = new LinkedHashMap<>();
    private final Set<String> startedAgain = new TreeSet<>();
    private final List<Candidate> withDeletedStart = new ArrayList<>();

    Sources(Wanted wanted) {
        this.wanted = wanted;
    }

    /**
     * Adds a partition.
     *
     * @param rows its live and deleted rows
     * @param range see {@link DeletedLog#of}
     * @param leader the leader's epochs, which are needed only if the range has none
     */
    void add(
            ListedPartition partition, List<SegmentRecord> rows, @Nullable LogRange range, @Nullable LeaderLog leader) {
        partitions.add(partition);
        SuccessiveLogs logs = SuccessiveLogs.of(rows);
        if (range != null) {
            logs = leader == null ? logs.servedFrom(range.start(), range.leaderEpoch()) : logs.servedBy(leader);
            served.add(DeletedLog.of(
                    partition, logs.served().stream().filter(wanted::includes).toList(), range));
        }
        for (SuccessiveLogs.Log log : logs.notServed(wanted::includes)) {
            add(partition, log, range != null || log.period().untilMs() != Long.MAX_VALUE);
        }
    }

    private void add(ListedPartition partition, SuccessiveLogs.Log log, boolean isEarlier) {
        List<SegmentRecord> live =
                log.rows().stream().filter(SegmentRecord::finished).toList();
        // What retention has deleted from an earlier log is not what the operator has lost, and may be gone for good.
        boolean isLiveEnough = isEarlier && !live.isEmpty() && wanted.deletedSince() == null;
        SuccessiveLogs.Log copied = isLiveEnough ? new SuccessiveLogs.Log(live, log.period()) : log;
        DeletedLog source = DeletedLog.of(partition, copied.rows(), null);
        Candidate candidate = Candidate.of(source.name(), copied);
        notServed.put(candidate, source);
        if (isEarlier) {
            startedAgain.add(source.name());
        }
        if (log.offsets().start() < copied.offsets().start()) {
            withDeletedStart.add(candidate);
        }
    }

    List<ListedPartition> partitions() {
        return partitions;
    }

    /** Returns the logs that brokers serve, whether or not they have deleted records. */
    List<DeletedLog> served() {
        return served;
    }

    boolean hasRecords() {
        return !notServed.isEmpty() || !servedWithDeleted().isEmpty();
    }

    private List<DeletedLog> servedWithDeleted() {
        return served.stream().filter(log -> !log.deleted().isEmpty()).toList();
    }

    /**
     * Returns the logs to copy from, at most one for each partition.
     *
     * @throws CommandException if the operator has to choose, with the command for each choice
     */
    List<DeletedLog> choose(CommandSpec command, Messages messages) {
        if (wanted.uploadedBefore() != null) {
            return notServedAt(wanted.uploadedBefore(), messages);
        }
        boolean hasDeleted = !servedWithDeleted().isEmpty();
        if (hasDeleted && (notServed.isEmpty() || wanted.deletedSince() != null)) {
            if (!startedAgain.isEmpty()) {
                messages.note("the earlier log of " + Formats.some(startedAgain) + " is not copied; to see how to copy"
                        + " it, leave out " + DELETED_SINCE);
            }
            return served;
        }
        LogChoice choice = new LogChoice(List.copyOf(notServed.keySet()));
        if (!hasDeleted && choice.times().size() == 1) {
            return notServedAt(choice.times().get(0), messages);
        }
        List<String> steps = new ArrayList<>(choice.steps("copy", command));
        if (hasDeleted) {
            steps.add(stepForDeletedRecords(command));
        }
        // People paste the last line, but only the operator knows which records are wanted.
        steps.add("Choose one of these commands. To copy several logs, give each its own topic in --to ("
                + EarlierLog.GUIDE + ").");
        throw CommandException.refused("nothing was copied, because there are several logs to choose from: "
                        + Formats.some(startedAgain) + " started again, as a partition does when its disks are lost")
                .withSteps(steps);
    }

    private String stepForDeletedRecords(CommandSpec command) {
        long firstDeletionMs = servedWithDeleted().stream()
                .flatMap(log -> log.deleted().stream())
                .mapToLong(slice -> slice.segment().eventTimestampMs())
                .min()
                .orElseThrow();
        List<String> names = servedWithDeleted().stream()
                .map(log -> log.name() + " (offsets " + log.offsets() + ")")
                .toList();
        return "To copy the records that were deleted from the current log of " + Formats.some(names) + ":\n"
                + SameCommand.with(
                        command,
                        DELETED_SINCE + " "
                                + Instant.ofEpochMilli(firstDeletionMs).truncatedTo(ChronoUnit.SECONDS));
    }

    private List<DeletedLog> notServedAt(Instant time, Messages messages) {
        List<Candidate> chosen = notServed.keySet().stream()
                .filter(candidate -> candidate.period().includes(time.toEpochMilli()))
                .toList();
        if (chosen.isEmpty()) {
            throw CommandException.refused("at " + Formats.time(time) + ", no partition had a log that the brokers have"
                    + " lost since. Leave out " + LogChoice.OPTION + " to see what can be copied");
        }
        if (!startedAgain.isEmpty()) {
            messages.note(Formats.some(startedAgain) + " started again, and the plan has the log from before "
                    + Formats.time(time) + " (" + EarlierLog.GUIDE + ")");
        }
        List<Candidate> shortened =
                chosen.stream().filter(withDeletedStart::contains).toList();
        if (!shortened.isEmpty()) {
            messages.note("the segments before " + Formats.some(shortened)
                    + " have been deleted. If the bucket has kept" + " their objects, add " + DELETED_SINCE
                    + " TIME to copy them too (docs/guides/restore-topic.md)");
        }
        return chosen.stream().map(notServed::get).toList();
    }
}
