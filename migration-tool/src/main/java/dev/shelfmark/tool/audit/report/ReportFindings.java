package dev.shelfmark.tool.audit.report;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.tool.check.Advice;
import dev.shelfmark.tool.check.Finding;
import dev.shelfmark.tool.check.FindingCause;
import dev.shelfmark.tool.support.console.Formats;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The findings of a report: all are counted, and the first of each cause are kept. */
final class ReportFindings {

    private static final int SHOWN_PER_CAUSE = 200;

    /** The findings with one cause, as the template shows them. */
    record Section(String type, String count, String explanation, List<Row> rows, boolean truncated) {}

    record Row(String cluster, String place, String detail) {}

    private final Advice advice;
    private final Map<FindingCause, List<Row>> shown = new EnumMap<>(FindingCause.class);
    private final Multiset<FindingCause> causes = HashMultiset.create();
    private final Multiset<PartitionKey> keys = HashMultiset.create();
    private final Map<PartitionKey, PartitionSummary> partitions = new HashMap<>();

    ReportFindings(Advice advice) {
        this.advice = advice;
    }

    void add(Finding finding) {
        Finding.Place place = finding.place();
        String name = place.topic();
        if (place.partition() != null) {
            name += "-" + place.partition();
            keys.add(place.key());
            partitions.put(place.key(), new PartitionSummary(place.key(), place.topic(), 0, 0, PartitionDeletion.NONE));
        }
        causes.add(finding.cause());
        List<Row> rows = shown.computeIfAbsent(finding.cause(), unused -> new ArrayList<>());
        if (rows.size() < SHOWN_PER_CAUSE) {
            rows.add(new Row(place.clusterId(), name, finding.detail()));
        }
    }

    int count() {
        return causes.size();
    }

    int countOf(PartitionKey key) {
        return keys.count(key);
    }

    /** Returns an empty summary of each partition with findings, because the catalogue may not list the partition. */
    Collection<PartitionSummary> partitions() {
        return partitions.values();
    }

    List<Section> sections() {
        List<Section> sections = new ArrayList<>();
        shown.forEach((cause, rows) -> {
            String command = advice.command(cause).isEmpty() ? "" : advice.command(cause) + ": ";
            int count = causes.count(cause);
            sections.add(new Section(
                    cause.kind().name(),
                    Formats.count(count),
                    (advice.meaning(cause.kind()) + " " + advice.meaning(cause)).strip() + " " + command
                            + advice.nextStep(cause.kind()),
                    rows,
                    count > rows.size()));
        });
        return sections;
    }
}
