package dev.shelfmark.tool.repair;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.repair.ModelBucket.Upload;
import dev.shelfmark.tool.repair.ModelLog.Message;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Asks what an operator would ask about the commands, and fails the test if an answer is wrong. The judge knows which
 * records the log has, and which objects hold them. It must never use the commands' code, or it would share their
 * mistakes.
 */
final class Judge {

    private static final Set<String> GAPS = Set.of("GAP", "ONLY_LOCAL");

    /** The kinds of finding that tell an operator that the records at their offsets cannot be read. */
    private static final Set<String> ALARMS =
            Set.of("GAP", "ONLY_LOCAL", "MISSING_OBJECT", "DAMAGED_SEGMENT", "DAMAGED_ROW", "OUTDATED_ROWS");

    private final ModelCluster cluster;
    private final ModelLog log;

    /** The records that the operator has given up, and that have not been readable since. */
    private final Set<Message> givenUp = new HashSet<>();

    Judge(ModelCluster cluster) {
        this.cluster = cluster;
        this.log = cluster.log;
    }

    /** Notes that the operator was told that these offsets are lost, and has accepted it. */
    void noteGivenUp(int first, int last) {
        requireNo("offsets that were given up, but are not missing", notMissing(first, last));
        givenUp.addAll(log.records(first, last + 1));
    }

    boolean isGivenUp(Message message) {
        return givenUp.contains(message);
    }

    /** Requires that a check names every tiered record that cannot be read, and reports no gap that does not exist. */
    void examine(List<Printed> findings) {
        ModelReads reads = cluster.reads();
        givenUp.removeIf(reads::isInReadableSegment);
        List<Printed> alarms = findings.stream()
                .filter(finding ->
                        ALARMS.contains(finding.kind()) && !finding.severity().equals("warning"))
                .toList();
        requireNo(
                "lost records that check does not report",
                log.records(log.start, log.firstUntiered).stream()
                        .dropWhile(message -> !reads.isInReadableSegment(message) && mayPassForExpired(message))
                        .filter(message -> !reads.isInReadableSegment(message) && !givenUp.contains(message))
                        .filter(message -> alarms.stream().noneMatch(alarm -> alarm.names(message.offset())))
                        .toList());
        examineEarlierLog(findings);
        findings.stream()
                .filter(finding -> GAPS.contains(finding.kind()))
                .forEach(gap ->
                        requireNo("offsets that check wrongly reports as a gap", notMissing(gap.first(), gap.last())));
    }

    private void examineEarlierLog(List<Printed> findings) {
        Set<Upload> unreported = earlierLog();
        findings.stream()
                .filter(finding -> finding.kind().equals("EARLIER_LOG"))
                .forEach(finding -> finding.upload().ifPresent(unreported::remove));
        requireNo("segments of an earlier log that check does not report as such", unreported);
    }

    /**
     * Returns the segments from before the disks were last emptied that the log's start has yet to pass, as far as their
     * rows are finished and right. While tiering is off, Kafka is about to delete them all.
     */
    Set<Upload> earlierLog() {
        return cluster.uploadsWhoseRow(SegmentRecord::finished).stream()
                .filter(upload -> cluster.isTiered() && upload.segment.endOffset() >= log.start)
                .filter(upload -> upload.records.stream().allMatch(log::isFromLostDisks))
                .filter(upload ->
                        cluster.catalogue.row(upload.id()).orElseThrow().endOffset() == upload.segment.endOffset())
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    /** Requires that these segments of an earlier log have kept their rows. */
    void requireKept(Set<Upload> earlierLog) {
        requireNo("segments of an earlier log that were retired unasked", Sets.difference(earlierLog, earlierLog()));
    }

    /** Requires that a gap was given up without these segments, which Kafka deletes once the log's start is past it. */
    void requireKeptBeside(int first, int last, Set<Upload> earlierLog) {
        requireNo(
                "segments of an earlier log that go unannounced with the log's first offsets",
                earlierLog.stream()
                        .filter(upload -> first == log.start && upload.segment.endOffset() <= last)
                        .toList());
    }

    /**
     * Retention is about to delete a missing record at the start of the log anyway if it has expired. The other exception
     * is in docs/reference/limits.md: a deletion that finishes after tiering is on again leaves the same row as retention.
     */
    private boolean mayPassForExpired(Message message) {
        return cluster.wouldExpire(message)
                || cluster.bucket.uploads.stream()
                        .anyMatch(
                                upload -> upload.hasOutlivedTiering && message.offset() <= upload.segment.endOffset());
    }

    /**
     * Returns those of some offsets that are readable, or that no leader expects to be tiered. As docs/reference/limits.md
     * says, that includes the leader after a repair, which has given every intact segment its row.
     */
    private List<Integer> notMissing(int first, int last) {
        ModelReads reads = cluster.reads();
        int untiered = cluster.bucket.uploads.stream()
                .filter(upload -> upload.isIntact() && log.contains(upload.records.get(0)))
                .mapToInt(upload -> upload.records.get(0).offset())
                .reduce(Math.max(log.firstUntiered, cluster.firstUntieredOfNextLeader()), Math::max);
        return IntStream.rangeClosed(first, last)
                .filter(offset -> offset < log.start || offset >= untiered || reads.isInReadableSegment(log.at(offset)))
                .boxed()
                .toList();
    }

    /**
     * Runs an action, and requires that it makes no readable record unreadable, and destroys no retained record's last
     * copy.
     *
     * @param sacrificed the segments whose loss the operator has accepted
     */
    void watch(Runnable action, List<Upload> sacrificed) {
        Set<Message> readable = readableRecords();
        Set<Message> kept = new LinkedHashSet<>(log.wanted());
        kept.removeIf(message -> message.offset() < log.start && cluster.wouldExpire(message));
        kept.retainAll(recordsWithACopy(upload -> true));
        sacrificed.forEach(upload -> upload.records.forEach(kept::remove));

        action.run();

        kept.removeAll(recordsWithACopy(upload -> true));
        requireNo("records that have lost their last copy", kept);
        readable.removeAll(readableRecords());
        requireNo("readable records that have become unreadable", readable);
    }

    /** Requires that every record with an intact copy can be read, unless a broker has begun to delete that copy. */
    void requireIntactRecordsToBeReadable() {
        Set<Message> unreadable = new LinkedHashSet<>(log.records(log.start, log.end()));
        unreadable.retainAll(recordsWithACopy(upload -> !upload.isCondemned));
        unreadable.removeAll(readableRecords());
        requireNo("intact records that stay unreadable", unreadable);
    }

    /** The leader's disk counts only for the records that it has yet to upload, because it will drop the others. */
    private Set<Message> readableRecords() {
        ModelReads reads = cluster.reads();
        return log.records(log.start, log.end()).stream()
                .filter(message -> message.offset() >= log.firstUntiered || reads.isServedFromBucket(message))
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    private Set<Message> recordsWithACopy(Predicate<Upload> counts) {
        Set<Message> records = new HashSet<>(log.records(log.firstUntiered, log.end()));
        cluster.bucket.uploads.stream()
                .filter(counts.and(Upload::isIntact))
                .forEach(upload -> records.addAll(upload.records));
        return records;
    }

    /** Fails the test with the whole history, unless the collection is empty. */
    void requireNo(String what, Collection<?> none) {
        assertThat(none)
                .withFailMessage(() -> what + ": " + none + "\nat the end of this history:\n" + cluster.story())
                .isEmpty();
    }
}
