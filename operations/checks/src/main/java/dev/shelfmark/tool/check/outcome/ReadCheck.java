package dev.shelfmark.tool.check.outcome;

import dev.shelfmark.retry.Ticker;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.snapshot.Sources;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.ReadProbe;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Finds topics whose tiered records cannot be read, by {@linkplain ReadProbe probing} one partition of each. If only
 * one topic is checked, we probe one partition for each of its leaders.
 */
public final class ReadCheck {

    /** A leader with a full queue of remote reads fails a probe too, so a failure counts only if it is repeated. */
    private static final int ATTEMPTS = 3;

    private static final Duration BETWEEN_ATTEMPTS = Duration.ofSeconds(2);

    private record Candidate(Finding.Place place, PartitionLog log) {}

    private final Sources sources;
    private final Runnable beforeEachProbe;
    private final Map<String, List<Candidate>> candidates = new TreeMap<>();
    private final Set<Integer> spared = new HashSet<>();

    /** Creates a check for sources that have brokers. */
    public ReadCheck(Sources sources, Runnable beforeEachProbe) {
        this.sources = sources;
        this.beforeEachProbe = beforeEachProbe;
    }

    /** Notes a partition, which is probed only if some of its records are no longer on the leader's disk. */
    public void add(Finding.Place place, PartitionLog log) {
        if (log.hasRemoteOnlyRecords()) {
            candidates
                    .computeIfAbsent(place.topic(), topic -> new ArrayList<>())
                    .add(new Candidate(place, log));
        }
    }

    /** Leaves out a partition that is already known to be unreadable. */
    public void remove(Finding.Place place) {
        candidates
                .getOrDefault(place.topic(), new ArrayList<>())
                .removeIf(each -> each.place().equals(place));
    }

    /** Sends the probes, one at a time. */
    public List<Finding> finish(Consumer<String> notes) {
        Map<Candidate, ReadProbe> results = new LinkedHashMap<>();
        List<Candidate> open = chosen();
        for (int attempt = 1; attempt <= ATTEMPTS && !open.isEmpty(); attempt++) {
            if (attempt > 1) {
                Ticker.SYSTEM.sleep(BETWEEN_ATTEMPTS);
            }
            List<Candidate> failed = new ArrayList<>();
            for (Candidate candidate : open) {
                ReadProbe probe = probe(candidate.log());
                results.put(candidate, probe);
                if (probe.isError()) {
                    failed.add(candidate);
                }
            }
            open = failed;
        }
        results.values().stream()
                .filter(probe -> probe.result() == ReadProbe.Result.NOT_FOUND)
                .map(ReadCheck::cannotProbe)
                .distinct()
                .forEach(notes);
        List<Finding> findings = new ArrayList<>();
        results.forEach((candidate, probe) -> judge(candidate.place(), probe).ifPresent(findings::add));
        return findings;
    }

    /** Prefers the leaders that have been chosen least, so that the probes reach as many brokers as possible. */
    private List<Candidate> chosen() {
        Map<Integer, Integer> uses = new HashMap<>();
        List<Candidate> chosen = new ArrayList<>();
        for (List<Candidate> ofTopic : candidates.values()) {
            long leaders =
                    ofTopic.stream().map(each -> each.log().leader()).distinct().count();
            for (long n = candidates.size() == 1 ? leaders : Math.min(1, leaders); n > 0; n--) {
                Candidate next = ofTopic.stream()
                        .min(Comparator.comparing(
                                each -> uses.getOrDefault(each.log().leader(), 0)))
                        .orElseThrow();
                uses.merge(next.log().leader(), 1, Integer::sum);
                chosen.add(next);
            }
        }
        return chosen;
    }

    /** Asks for the first record, unless the leader has fallen silent, or an earlier probe may still occupy it. */
    ReadProbe probe(PartitionLog log) {
        beforeEachProbe.run();
        if (sources.isUnanswered(log.partition())) {
            return ReadProbe.of(log.partition(), ReadProbe.FIRST, log.leader(), ReadProbe.Result.NOTHING_TO_READ);
        }
        ReadProbe probe =
                Objects.requireNonNull(sources.brokers()).reads().probe(log.partition(), ReadProbe.FIRST, spared);
        if (probe.mayOccupyLeader()) {
            spared.add(probe.leader());
        } else if (probe.result() == ReadProbe.Result.NOTHING_TO_READ) {
            // A leader that has just fallen silent looks the same, and the run must say so.
            sources.testLeader(log.partition());
        }
        return probe;
    }

    private static Optional<Finding> judge(Finding.Place place, ReadProbe probe) {
        return switch (probe.result()) {
            case READ, NOT_FOUND, NOTHING_TO_READ -> Optional.empty();
            case FAILED, TIMED_OUT -> Optional.of(finding(place, probe));
            case NOT_READY, LEADER_LOST ->
                Optional.of(Finding.of(
                        FindingCause.NOT_EXAMINED,
                        place,
                        "cannot tell whether the tiered records can be read, because broker " + probe.leader()
                                + " is not ready to read them"));
        };
    }

    /** Returns the note for a topic in which not even the first tiered record was found. */
    public static String cannotProbe(ReadProbe probe) {
        return "cannot tell whether the tiered records of " + probe.partition().topic()
                + " can be read, because the leader finds none by timestamp. They may have no timestamps, unless"
                + " a finding names another cause (docs/guides/troubleshooting.md#consumers-are-stuck-at-the-start)";
    }

    /** Returns the finding for a probe that has timed out, or whose failure has been confirmed. */
    public static Finding finding(Finding.Place place, ReadProbe probe) {
        String broker = "broker " + probe.leader();
        String since = probe.sinceMs() == ReadProbe.FIRST ? "" : " since " + Instant.ofEpochMilli(probe.sinceMs());
        String record = " the first record of " + probe.partition() + since + " from the remote storage";
        if (probe.result() == ReadProbe.Result.TIMED_OUT) {
            String detail = broker + " did not read" + record + " within "
                    + Formats.duration(ReadProbe.TIMEOUT.toMillis()) + ", so it was not asked about other topics";
            return Finding.of(FindingCause.READ_TIMEOUT, place, detail);
        }
        String verb = probe.result() == ReadProbe.Result.NOT_READY ? " is still not ready to read" : " fails to read";
        return Finding.of(FindingCause.UNREADABLE_TOPIC, place, broker + verb + record);
    }
}
