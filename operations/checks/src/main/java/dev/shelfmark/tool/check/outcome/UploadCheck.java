package dev.shelfmark.tool.check.outcome;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;

import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.snapshot.CheckOptions;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.log.UploadProgress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds partitions whose uploads do not keep up. */
public final class UploadCheck {

    /** A partition whose oldest closed segment has waited too long. */
    private record Late(Finding.Place place, int leader, String waiting, UploadProgress.Stall stall) {}

    private final @Nullable Brokers brokers;
    private final KnownCauses causes;
    private final Duration limit;
    private final Instant now;
    private final boolean isSingleRun;
    private final List<Late> late = new ArrayList<>();

    /** A leader has few copy threads, so its other partitions may have to wait while it works a backlog off. */
    private final Set<Integer> leadersCatchingUp = new HashSet<>();

    private final List<String> waitingForUnknownTime = new ArrayList<>();
    private boolean lackedSizes;

    public UploadCheck(
            @Nullable Brokers brokers, KnownCauses causes, CheckOptions options, Instant now, boolean isSingleRun) {
        this.brokers = brokers;
        this.causes = causes;
        this.limit = options.stalledAfter;
        this.now = now;
        this.isSingleRun = isSingleRun;
    }

    /** Returns a finding if the rows of unfinished uploads prove a stall. */
    public Optional<Finding> stalledAttempts(PartitionSnapshot snapshot, UploadProgress uploads) {
        UploadProgress.Stall stall = uploads.stall(now, limit).orElse(null);
        // The monitor's findings page somebody, so it first gives a short outage of the bucket time to end.
        if (stall == null || (!isSingleRun && stall.since().isAfter(now.minus(limit)))) {
            return Optional.empty();
        }
        long attempts = snapshot.rows().in(COPY_SEGMENT_STARTED).stream()
                .filter(uploads::isPendingAttempt)
                .count();
        String unfinished = attempts > 1 ? "; " + Formats.count(attempts) + " attempts are unfinished" : "";
        return Optional.of(stalled(snapshot.place(), stall, unfinished));
    }

    private Finding stalled(Finding.Place place, UploadProgress.Stall stall, String more) {
        int broker = stall.broker();
        Optional<String> cause = causes.ofBroker(broker);
        if (stall.cause() == UploadProgress.Cause.NOT_STARTED) {
            cause = cause.or(() -> causes.copyQuota(broker).map(quota -> quota + " " + stall.advice()));
        }
        return Finding.of(FindingCause.STALLED_UPLOAD, place, stall.detail() + more)
                .withSince(stall.since())
                .withAdvice(cause.orElse(stall.advice()));
    }

    /**
     * Returns what waits in a partition now, and notes it for {@link #finish} if it has waited too long.
     *
     * @param isReported whether the partition already has a finding about its uploads
     */
    public PartitionOutcome.Uploads observe(
            Finding.Place place,
            PartitionLog log,
            UploadProgress uploads,
            PartitionOutcome.Uploads earlier,
            boolean isReported) {
        UploadProgress.FirstWaiting first = uploads.firstWaiting(earlier.firstWaiting());
        long last = uploads.lastDueOffset(
                now,
                first,
                timestampMs -> earlier.lookups()
                        .firstOffsetSince(
                                Objects.requireNonNull(brokers),
                                log.partition(),
                                timestampMs,
                                uploads.nextOffset(),
                                now));
        if (uploads.lacksSize() && last < 0) {
            lackedSizes = true;
            return new PartitionOutcome.Uploads(earlier.backlog(), first, null, earlier.lookups());
        }
        Backlog backlog = earlier.backlog().seen(uploads.nextOffset(), last, now);
        if (backlog.isMoving(now, limit)) {
            leadersCatchingUp.add(log.leader());
        }
        backlog.since().filter(unused -> !isReported).ifPresent(since -> {
            if (backlog.hasWaited(limit, now)) {
                late.add(new Late(place, log.leader(), uploads.describeWaiting(), uploads.stallSince(since)));
            } else {
                waitingForUnknownTime.add(log.partition().toString());
            }
        });
        return new PartitionOutcome.Uploads(backlog, first, backlog.lag(now), earlier.lookups());
    }

    /** Returns the findings for the backlogs. Call this after all partitions have been observed. */
    public List<Finding> finish() {
        return late.stream().map(this::finding).toList();
    }

    private Finding finding(Late partition) {
        UploadProgress.Stall stall = partition.stall();
        if (stall.cause() == UploadProgress.Cause.OPEN_TRANSACTION || !leadersCatchingUp.contains(partition.leader())) {
            return stalled(partition.place(), stall, "");
        }
        String detail = partition.waiting() + ", and broker " + partition.leader() + " is not catching up fast enough";
        return Finding.of(FindingCause.UPLOADS_BEHIND, partition.place(), detail)
                .withSince(stall.since())
                .withAdvice(causes.copyQuota(partition.leader()).orElse(""));
    }

    /** The partitions in which a closed segment waits, but not for long as far as we know. */
    public List<String> waitingForUnknownTime() {
        return waitingForUnknownTime;
    }

    /** Returns why we could not look for uploads that never begin; empty if we could. */
    public Optional<String> whyNotExamined() {
        return lackedSizes
                ? Optional.of("uploads that never begin, for example behind a hanging transaction, cannot be found"
                        + " without the sizes of the brokers' logs, which they did not show to this login. "
                        + Acls.ADVICE)
                : Optional.empty();
    }
}
