package dev.shelfmark.tool.check.run;

import com.google.common.collect.Sets;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.outcome.KnownCauses;
import dev.shelfmark.tool.check.outcome.LateEpochCheck;
import dev.shelfmark.tool.check.outcome.LogStartCheck;
import dev.shelfmark.tool.check.outcome.Observations;
import dev.shelfmark.tool.check.outcome.PartitionOutcome;
import dev.shelfmark.tool.check.outcome.ReadCheck;
import dev.shelfmark.tool.check.outcome.RemoteSize;
import dev.shelfmark.tool.check.outcome.RetentionCheck;
import dev.shelfmark.tool.check.outcome.UploadCheck;
import dev.shelfmark.tool.check.rules.Verdict;
import dev.shelfmark.tool.check.snapshot.CheckOptions;
import dev.shelfmark.tool.check.snapshot.PartitionRows;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.Sources;
import dev.shelfmark.tool.check.snapshot.Topics;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.Leaders;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.log.UploadProgress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/**
 * Asks the three questions that matter for a tiered topic, whatever may be the reason for a bad answer: can its records
 * be read, do its uploads keep up, and does it keep what its retention promises and no more?
 *
 * <p>It only adds findings. Besides a snapshot, it uses the sizes and ends that the leaders' logs had before any row was
 * read. With later ones, records that arrived during the run would seem to be waiting for their upload.
 */
final class OutcomeCheck {

    private final Map<TopicIdPartition, PartitionLog> logs;
    private final Set<TopicIdPartition> unknownLogs;
    private final Observations observations;
    private final UploadCheck uploads;
    private final RetentionCheck retention;
    private final LogStartCheck logStarts;
    private final LateEpochCheck lateEpochs;
    private final @Nullable ReadCheck reads;
    private final Topics topics;
    private final Sources sources;
    private final Consumer<String> notes;
    private final Set<PartitionKey> skipped = new HashSet<>();
    private final Set<Finding.Place> lateLeaders = new HashSet<>();

    /** Creates a check after asking the brokers, if any are configured, about the logs of the selected topics. */
    OutcomeCheck(ConsistencyChecker checker, Sources sources, Observations observations, Consumer<String> notes) {
        Brokers brokers = sources.brokers();
        CheckOptions options = checker.options();
        this.topics = checker.topics();
        Leaders leaders = sources.leaders();
        Map<TopicIdPartition, Answer<PartitionLog>> answers =
                leaders == null ? Map.of() : leaders.logs(topics.selectedNames());
        this.logs = Answer.onlyKnown(answers);
        this.unknownLogs = Sets.difference(answers.keySet(), logs.keySet());
        this.sources = sources;
        this.observations = observations;
        this.notes = notes;
        // A time before the rows are read. With a later time, a slow check would mistake its own delay for a stall.
        Instant now = checker.now();
        KnownCauses causes = new KnownCauses(topics.status(), brokers);
        this.uploads = new UploadCheck(brokers, causes, options, now, observations.isSingleRun());
        this.retention = new RetentionCheck(sources, causes, options, now);
        this.logStarts = new LogStartCheck(leaders, observations.isSingleRun(), sources.hasDatabase());
        this.lateEpochs = new LateEpochCheck(leaders, observations.isSingleRun());
        this.reads = brokers != null && options.probe.isOn(brokers, notes)
                ? new ReadCheck(sources, checker::requireRunning)
                : null;
    }

    /** Leaves out these partitions, and returns this check. */
    OutcomeCheck except(Set<PartitionKey> keys) {
        skipped.addAll(keys);
        return this;
    }

    /** Sends no probe to these leaders, because it would fail for a reason that is already reported. Returns this check. */
    OutcomeCheck besides(List<Finding> lateReplicas) {
        lateReplicas.stream()
                .filter(finding -> finding.cause() == FindingCause.LATE_LEADER)
                .forEach(finding -> lateLeaders.add(finding.place()));
        return this;
    }

    Observations observations() {
        return observations;
    }

    /** Returns what the leader said about a partition when this check was created, or null. */
    @Nullable
    PartitionLog log(TopicIdPartition partition) {
        return logs.get(partition);
    }

    /** Returns by how many bytes a leader's log has grown since a check first saw this offset waiting; 0 if none has. */
    long growthSince(PartitionKey key, PartitionLog log, long waitingOffset) {
        UploadProgress.FirstWaiting first =
                observations.earlier(key, log.topic().name()).uploads().firstWaiting();
        return first == null || first.offset() != waitingOffset || first.logBytes() < 0
                ? 0
                : log.bytes().orElse(first.logBytes()) - first.logBytes();
    }

    /**
     * Returns the stalls that a partition's rows prove, and remembers what {@link #finish} needs to judge the rest of its
     * outcomes.
     */
    List<Finding> observe(Verdict verdict) {
        PartitionSnapshot snapshot = verdict.snapshot().withoutOlderEpochs();
        if (skipped.contains(snapshot.key()) || !snapshot.topic().existence().exists() || snapshot.isTieringOff()) {
            return List.of();
        }
        PartitionOutcome earlier =
                observations.earlier(snapshot.key(), snapshot.topic().name());
        observations.put(snapshot.key(), earlier.outdated());
        if (verdict.findings().stream().anyMatch(Finding::needsRecovery)
                || unknownLogs.contains(snapshot.partition())
                || sources.isUnanswered(snapshot.partition().topicPartition())) {
            return List.of();
        }
        PartitionLog log = logs.get(snapshot.partition());
        PartitionRows rows = snapshot.rows();
        UploadProgress progress =
                new UploadProgress(rows.summary(), rows.all(), log, log == null || rows.hasAllFrom(log.localStart()));
        Optional<Finding> stalledUpload = uploads.stalledAttempts(snapshot, progress);
        Optional<Finding> stalledDeletion = retention.stalledDeletion(snapshot, log);
        List<Finding> stalls =
                Stream.concat(stalledUpload.stream(), stalledDeletion.stream()).toList();
        if (log == null) {
            return stalls;
        }
        RemoteSize remote = remoteSize(snapshot);
        UploadProgress certain = progress.withoutExpired(expiredSince(earlier, remote.bytes()));
        observations.put(
                snapshot.key(),
                new PartitionOutcome(
                        snapshot.topic().name(),
                        true,
                        uploads.observe(snapshot.place(), log, certain, earlier.uploads(), stalledUpload.isPresent()),
                        retention.observe(
                                snapshot,
                                log,
                                new RetentionCheck.Sizes(remote, progress.waitingBytes()),
                                earlier.retention().backlog(),
                                stalledDeletion.isPresent()),
                        logStarts.observe(snapshot, log, earlier),
                        lateEpochs.observe(snapshot, log, earlier.withoutEpoch())));
        if (reads != null && !lateLeaders.contains(snapshot.place())) {
            reads.add(snapshot.place(), log);
        }
        return stalls;
    }

    /** Returns by how many bytes the remote storage has shrunk since the last check, as far as we know. */
    private static long expiredSince(PartitionOutcome earlier, long remoteBytes) {
        return remoteBytes < 0 ? 0 : Math.max(0, earlier.retention().remoteBytes() - remoteBytes);
    }

    private RemoteSize remoteSize(PartitionSnapshot snapshot) {
        PartitionRows rows = snapshot.rows();
        return rows.excerpt() == null
                ? observations.sizes().ofAllRows(snapshot.key(), topics.version(snapshot.key()), rows.all())
                : observations.sizes().ofExcerpt(snapshot.key(), rows.excerpt(), sources.listing());
    }

    /** Sends the probes, and returns the findings that are known only once all partitions have been added. */
    List<Finding> finish() {
        List<Finding> findings = new ArrayList<>(uploads.finish());
        findings.addAll(retention.finish());
        List<Finding> withoutEpoch = lateEpochs.finish();
        findings.addAll(withoutEpoch);
        // The topics' probes go first, because they report a leader that hangs, and such a leader is asked only once.
        if (reads != null) {
            withoutEpoch.forEach(finding -> reads.remove(finding.place()));
            findings.addAll(reads.finish(notes));
        }
        findings.addAll(logStarts.finish(reads));
        if (observations.isSingleRun()) {
            noteUnknownWait("closed segments are waiting for their upload", uploads.waitingForUnknownTime());
            noteUnknownWait("segments are due for deletion", retention.dueForUnknownTime());
            noteUnknownWait("a new leader's log starts with expired offsets", logStarts.justStarted());
            notePassedStarts();
        }
        return findings;
    }

    private void notePassedStarts() {
        if (!logStarts.passed().isEmpty()) {
            notes.accept("the log still starts with expired offsets in "
                    + Formats.some(logStarts.passed().stream().sorted().toList(), 3)
                    + ". The plugin takes consumers past them, but Kafka's own manager would not, so move or restart"
                    + " those leaders before a rollback");
        }
    }

    private void noteUnknownWait(String what, List<String> partitions) {
        if (!partitions.isEmpty()) {
            String some = Formats.some(partitions.stream().sorted().toList(), 3);
            notes.accept(what + " in " + some + ". That is normal for a moment, and a single run cannot tell"
                    + " for how long. 'shelfmark monitor' can");
        }
    }

    /** Returns why we could not look for uploads that never begin; empty if we could. */
    Optional<String> whyNotExamined() {
        return uploads.whyNotExamined();
    }
}
