package dev.shelfmark.tool.audit.report;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.tool.check.Finding;
import dev.shelfmark.tool.check.FindingType;
import dev.shelfmark.tool.support.console.Formats;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The findings of a report: all are counted, and the first of each type are kept. */
final class ReportFindings {

    private static final int SHOWN_OF_A_TYPE = 200;

    /** The findings of one type, as the template shows them. */
    record Section(String type, String count, String explanation, List<Row> rows, boolean truncated) {}

    record Row(String cluster, String place, String detail) {}

    private final Map<FindingType, List<Row>> shown = new EnumMap<>(FindingType.class);
    private final Multiset<FindingType> types = HashMultiset.create();
    private final Multiset<PartitionKey> keys = HashMultiset.create();
    private final Map<PartitionKey, PartitionSummary> partitions = new HashMap<>();

    void add(Finding finding) {
        Finding.Place place = finding.place();
        String name = place.topic();
        if (place.partition() != null) {
            name += "-" + place.partition();
            keys.add(place.key());
            partitions.put(place.key(), new PartitionSummary(place.key(), place.topic(), 0, 0, PartitionDeletion.NONE));
        }
        types.add(finding.kind());
        List<Row> rows = shown.computeIfAbsent(finding.kind(), unused -> new ArrayList<>());
        if (rows.size() < SHOWN_OF_A_TYPE) {
            rows.add(new Row(place.clusterId(), name, finding.detail()));
        }
    }

    int count() {
        return types.size();
    }

    int countOf(PartitionKey key) {
        return keys.count(key);
    }

    /** Returns the partitions with findings, as empty ones: the catalogue may have no row of them. */
    Collection<PartitionSummary> partitions() {
        return partitions.values();
    }

    List<Section> sections() {
        List<Section> sections = new ArrayList<>();
        shown.forEach((type, rows) -> {
            String command = type.command().isEmpty() ? "" : type.command() + ": ";
            int count = types.count(type);
            sections.add(new Section(
                    type.name(),
                    Formats.count(count),
                    type.meaning() + " " + command + type.advice(),
                    rows,
                    count > rows.size()));
        });
        return sections;
    }
}
