package dev.shelfmark.tool.inspect.age;

import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.DatedOffset;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What a search has learnt about one partition: a record that is too old, or the reasons why one may have been missed. Thread-safe. */
final class Evidence {
    private final Set<String> doubts = new LinkedHashSet<>();
    private @Nullable String proof;

    synchronized void prove(String finding) {
        if (proof == null) {
            proof = finding;
        }
    }

    void prove(DatedOffset record, String place) {
        prove("the record at offset " + record.offset() + " " + place
                + (record.timestampMs() < 0
                        ? " has no timestamp"
                        : " is from " + Formats.time(Instant.ofEpochMilli(record.timestampMs()))));
    }

    synchronized void doubt(String reason) {
        doubts.add(reason);
    }

    synchronized boolean isProven() {
        return proof != null;
    }

    synchronized AgeVerdict verdictOn(ListedPartition partition) {
        if (proof != null) {
            return new AgeVerdict(partition, AgeVerdict.Answer.YES, proof);
        }
        if (doubts.isEmpty()) {
            return new AgeVerdict(partition, AgeVerdict.Answer.NO, "every stored record is newer");
        }
        return new AgeVerdict(
                partition,
                AgeVerdict.Answer.UNKNOWN,
                doubts.iterator().next()
                        + (doubts.size() > 1 ? " (and " + Formats.count(doubts.size() - 1, "more reason") + ")" : ""));
    }
}
