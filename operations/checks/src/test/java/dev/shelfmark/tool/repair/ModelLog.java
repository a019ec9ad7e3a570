package dev.shelfmark.tool.repair;

import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** The records of one partition as its leader has them, and which of them their owner still wants. */
final class ModelLog {

    /** The size of a batch that has one record without a key or a value. */
    static final int RECORD_BYTES = 68;

    /** A record. After an unclean election, two records may have the same offset, but never the same epoch too. */
    record Message(int offset, int epoch, Instant produced) {
        @Override
        public String toString() {
            return offset + " of epoch " + epoch;
        }
    }

    private final InstantSource clock;

    /** By offset, including those before the log start offset. */
    private final List<Message> records = new ArrayList<>();

    /** The records before this offset were deleted on purpose. The log start offset can also move by accident. */
    private int firstWanted;

    /** The epochs before this one were written to disks that have been emptied since. */
    private int firstEpochOfDisks;

    int start;
    int localStart;

    /** Where the leader's next upload continues. Local retention may delete all records before this offset. */
    int firstUntiered;

    int epoch;
    long retentionMs = -1;
    long retentionBytes = -1;

    ModelLog(InstantSource clock) {
        this.clock = clock;
    }

    int end() {
        return records.size();
    }

    List<Message> records(int from, int until) {
        return List.copyOf(records.subList(from, until));
    }

    Message at(int offset) {
        return records.get(offset);
    }

    void append() {
        records.add(new Message(end(), epoch, clock.instant()));
    }

    /** Continues with a new leader's records. Epochs rise by two, which leaves room for epochs without records. */
    void continueWith(List<Message> replica) {
        records.clear();
        records.addAll(replica);
        epoch += 2;
    }

    /** Forgets where the log began, as a replica with an empty disk has. */
    void forgetOffsets() {
        firstEpochOfDisks = epoch + 1;
        firstWanted = 0;
        start = 0;
        localStart = 0;
    }

    boolean isFromLostDisks(Message message) {
        return message.epoch() < firstEpochOfDisks;
    }

    int epochAt(int offset) {
        return offset < end() ? records.get(offset).epoch() : epoch;
    }

    /** Answers as Kafka does, with the start of the next epoch that this leader knows. */
    int endOfEpoch(int ended) {
        return IntStream.range(start, end())
                .filter(offset -> epochAt(offset) > ended)
                .findFirst()
                .orElse(end());
    }

    void giveUpBefore(int offset) {
        if (offset > start) {
            firstWanted = offset;
            start = offset;
            localStart = Math.max(localStart, offset);
            firstUntiered = Math.max(firstUntiered, offset);
        }
    }

    void giveUpTieredRecords() {
        firstWanted = localStart;
        start = localStart;
        firstUntiered = localStart;
    }

    /** Whether a record has survived all elections. */
    boolean contains(Message message) {
        return message.offset() < end() && records.get(message.offset()).equals(message);
    }

    boolean hasExpired(Message message) {
        long ageMs = clock.millis() - message.produced().toEpochMilli();
        long laterBytes = (end() - message.offset() - 1L) * RECORD_BYTES;
        return (retentionMs >= 0 && ageMs > retentionMs) || (retentionBytes >= 0 && laterBytes >= retentionBytes);
    }

    /** The records that nobody has deleted on purpose, although the log start offset may have passed them. */
    List<Message> wanted() {
        return records(firstWanted, end());
    }
}
