package dev.shelfmark.tool.report;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.Multiset;
import com.google.common.collect.SetMultimap;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.check.finding.Advice;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.support.console.Formats;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The findings of a report: all are counted, and the first of each kind are kept. */
final class ReportFindings {

    private static final int SHOWN_PER_KIND = 200;

    /** The findings of one kind, as the template shows them. */
    record Section(String type, String count, String explanation, List<Row> rows, boolean truncated) {}

    record Row(String cluster, String place, String detail) {}

    private final Advice advice;
    private final Map<FindingType, List<Row>> shown = new EnumMap<>(FindingType.class);
    private final Multiset<FindingCause> causes = HashMultiset.create();
    private final SetMultimap<FindingType, String> nextSteps = LinkedHashMultimap.create();
    private final Multiset<PartitionKey> keys = HashMultiset.create();
    private final Map<PartitionKey, ListedPartition> partitions = new HashMap<>();

    ReportFindings(Advice advice) {
        this.advice = advice;
    }

    void add(Finding finding) {
        Finding.Place place = finding.place();
        String name = place.topic();
        if (place.partition() != null) {
            name += "-" + place.partition();
            keys.add(place.key());
            partitions.put(place.key(), new ListedPartition(place.key(), place.topic(), 0, 0, PartitionDeletion.NONE));
        }
        causes.add(finding.cause());
        nextSteps.put(finding.kind(), advice.nextStep(finding));
        List<Row> rows = shown.computeIfAbsent(finding.kind(), unused -> new ArrayList<>());
        if (rows.size() < SHOWN_PER_KIND) {
            rows.add(new Row(place.clusterId(), name, finding.detail()));
        }
    }

    boolean has(FindingType kind) {
        return shown.containsKey(kind);
    }

    int count() {
        return causes.size();
    }

    int countOf(PartitionKey key) {
        return keys.count(key);
    }

    /** Returns an empty summary of each partition with findings, because the catalogue may not list the partition. */
    Collection<ListedPartition> partitions() {
        return partitions.values();
    }

    List<Section> sections() {
        List<Section> sections = new ArrayList<>();
        shown.forEach((kind, rows) -> {
            int count = kind.causes().stream().mapToInt(causes::count).sum();
            String commands = kind.causes().stream()
                    .filter(causes::contains)
                    .map(advice::command)
                    .filter(command -> !command.isEmpty())
                    .distinct()
                    .map(command -> " Command: " + command)
                    .collect(Collectors.joining());
            String explanation = advice.meaning(kind) + " " + String.join(" ", nextSteps.get(kind)) + commands;
            sections.add(new Section(kind.name(), Formats.count(count), explanation, rows, count > rows.size()));
        });
        return sections;
    }
}
