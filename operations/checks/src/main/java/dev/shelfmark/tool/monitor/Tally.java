package dev.shelfmark.tool.monitor;

import dev.shelfmark.tool.check.finding.Advice;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause.Severity;
import dev.shelfmark.tool.check.finding.FindingType;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Counts findings by the labels of their metric. It keeps only one example of each, because a check may find millions
 * of orphans. Do not change a tally after handing it to another thread.
 */
final class Tally {

    /** The labels. The topic is empty for a finding about a broker or the whole cluster. */
    record Key(String cluster, String topic, FindingType kind, Severity severity) {}

    /** How many findings have the same labels, and what the first one says. */
    record Entry(long count, String example) {}

    private final Map<Key, Entry> entries = new LinkedHashMap<>();

    void add(Finding finding, Advice advice) {
        Finding.Place place = finding.place();
        Key key = new Key(
                place.clusterId(),
                place.topic(),
                finding.kind(),
                finding.cause().severity());

        String where = place.partition() == null ? "" : "partition " + place.partition() + ": ";
        entries.computeIfPresent(key, (same, first) -> new Entry(first.count() + 1, first.example()));
        entries.computeIfAbsent(key, first -> new Entry(1, where + finding.detail() + ". " + advice.nextStep(finding)));
    }

    /** Takes in another check's tally. Both checks may have seen the same findings, so the higher count stands. */
    void include(Tally other) {
        other.entries.forEach(
                (key, entry) -> entries.merge(key, entry, (one, two) -> one.count() >= two.count() ? one : two));
    }

    Map<Key, Entry> entries() {
        return Collections.unmodifiableMap(entries);
    }

    /** Whether a finding is more than a warning. */
    boolean isSerious() {
        return entries.keySet().stream().anyMatch(key -> key.severity() != Severity.WARNING);
    }
}
