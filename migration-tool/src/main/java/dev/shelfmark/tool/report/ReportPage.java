package dev.shelfmark.tool.report;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.tool.cli.PartitionFilter;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.console.Formats;
import dev.shelfmark.tool.cli.console.Json;
import dev.shelfmark.tool.inspect.SegmentTotals;
import dev.shelfmark.tool.repair.Finding;
import dev.shelfmark.tool.repair.FindingType;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Collects the figures of a report and renders the page: tables and the chart as HTML, and the partitions as data for
 * the script. Its memory grows with the number of partitions, not with that of segments.
 */
final class ReportPage {

    private static final int DAYS = 60;
    private static final int TOPICS = 100;
    private static final int SHOWN_OF_A_KIND = 200;
    private static final Pattern PLACEHOLDER = Pattern.compile("(?:\\{\\{|/\\*)(\\w+)(?:}}|\\*/)");

    private final Instant now;
    private final SegmentTotals totals;
    private final Map<List<String>, Topic> topics = new LinkedHashMap<>();
    private final TreeMap<LocalDate, Long> bytesByDay = new TreeMap<>();
    private final Map<FindingType, Anomalies> anomalies = new TreeMap<>(Comparator.comparing(FindingType::name));
    private final Map<PartitionKey, Long> anomaliesByPartition = new HashMap<>();
    private final List<String> partitions = new ArrayList<>();

    private record Topic(String name, String id, SegmentTotals totals, LongAdder partitions) {}

    private record Anomalies(StringBuilder rows, LongAdder count) {}

    ReportPage(Instant now) {
        this.now = now;
        this.totals = new SegmentTotals(now);
        for (int i = 0; i < DAYS; i++) {
            bytesByDay.put(Formats.day(now).minusDays(i), 0L);
        }
    }

    /** Adds an anomaly. All of them come before the partitions. */
    void anomaly(Finding finding) {
        Finding.Place place = finding.place();
        Anomalies ofKind = anomalies.computeIfAbsent(
                finding.kind(), unused -> new Anomalies(new StringBuilder(), new LongAdder()));
        ofKind.count().increment();
        if (place.partition() != null) {
            anomaliesByPartition.merge(place.key(), 1L, Long::sum);
        }
        if (ofKind.count().sum() <= SHOWN_OF_A_KIND) {
            String where = place.partition() == null ? place.topic() : place.topic() + "-" + place.partition();
            ofKind.rows().append(row(where, finding.detail()));
        }
    }

    long anomalyCount() {
        return anomalies.values().stream().mapToLong(kind -> kind.count().sum()).sum();
    }

    /** Adds a partition with its live segments. */
    void partition(PartitionSummary partition, Iterable<SegmentRecord> live) {
        PartitionKey key = partition.key();
        String topicId = TextualId.of(key.topicId());
        Topic topic = topics.computeIfAbsent(
                List.of(key.clusterId(), topicId),
                unused -> new Topic(partition.topicName(), topicId, new SegmentTotals(now), new LongAdder()));
        topic.partitions().increment();
        CoverageMap map = new CoverageMap();
        SegmentTotals own = new SegmentTotals(now);
        for (SegmentRecord segment : live) {
            map.add(segment);
            List.of(own, topic.totals(), totals).forEach(sum -> sum.add(segment));
            if (segment.state() == SegmentState.COPY_SEGMENT_FINISHED) {
                LocalDate day = Formats.day(Instant.ofEpochMilli(segment.eventTimestampMs()));
                bytesByDay.computeIfPresent(day, (unused, bytes) -> bytes + segment.sizeInBytes());
            }
        }

        Map<String, Object> row = new LinkedHashMap<>();
        row.put("cluster", key.clusterId());
        row.put("topic", partition.topicName());
        row.put("topicId", topicId);
        row.put("partition", key.partition());
        row.put("segments", own.segments());
        row.put("bytes", own.bytes());
        // As strings, because offsets may exceed the range of JavaScript's numbers.
        row.put("start", Objects.toString(own.startOffset(), ""));
        row.put("end", Objects.toString(own.endOffset(), ""));
        row.put("width", Long.toString(map.width()));
        row.put("anomalies", anomaliesByPartition.getOrDefault(key, 0L));
        row.put("runs", map.runs());
        // No name may end the script element around it.
        partitions.add(Json.line(row).replace("<", "\\u003c"));
    }

    /** Renders the page in one pass over the template, so that a name is never taken for a placeholder. */
    String html(PartitionFilter filter) throws IOException {
        Map<String, String> parts = Map.of(
                "style", resource("report.css"),
                "script", resource("report.js"),
                "when", Formats.time(now),
                "scope", text(filter.equals(PartitionFilter.ALL) ? "Every cluster" : "Only " + filter),
                "version", text("Shelfmark " + ToolContext.version()),
                "totals", totals(),
                "growth", growth(),
                "topics", topics(),
                "anomalies", anomalies(),
                "partitions", String.join(",\n", partitions));
        return PLACEHOLDER
                .matcher(resource("report.html"))
                .replaceAll(found -> Matcher.quoteReplacement(parts.get(found.group(1))));
    }

    private static String resource(String name) throws IOException {
        try (InputStream in = Objects.requireNonNull(ReportPage.class.getResourceAsStream(name), name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private String totals() {
        return figure("stored", Formats.bytes(totals.bytes()))
                + figure("segments", Formats.count(totals.segments()))
                + figure("partitions", Formats.count(partitions.size()))
                + figure("topics", Formats.count(topics.size()))
                + figure("uploaded within 24 hours", Formats.bytes(totals.grownBytes()))
                + figure("uploads under way", Formats.count(totals.in(SegmentState.COPY_SEGMENT_STARTED)))
                + figure("deletions under way", Formats.count(totals.in(SegmentState.DELETE_SEGMENT_STARTED)))
                + figure("anomalies", Formats.count(anomalyCount()));
    }

    private static String figure(String what, String value) {
        return "<div><dt>" + what + "</dt><dd>" + value + "</dd></div>\n";
    }

    /** The chart with one bar per day, and the same figures as a table. */
    private String growth() {
        long highest = Collections.max(bytesByDay.values());
        StringBuilder bars = new StringBuilder();
        StringBuilder rows = new StringBuilder();
        bytesByDay.forEach((day, bytes) -> {
            long height = percent(bytes, highest);
            bars.append("<rect x=\"%s\" y=\"%s\" width=\"8\" height=\"%s\"><title>%s: %s</title></rect>"
                    .formatted(10 * bytesByDay.headMap(day).size(), 100 - height, height, day, Formats.bytes(bytes)));
            rows.append(row(day.toString(), Formats.bytes(bytes)));
        });
        return """
                <svg class="growth" viewBox="0 0 %s 100" preserveAspectRatio="none" role="img"
                  aria-label="Bytes uploaded on each day">%s</svg>
                <p class="axis"><span>%s</span><span>highest day %s</span><span>%s</span></p>
                <details><summary>As a table</summary>%s</details>
                """.formatted(
                        10 * DAYS,
                        bars,
                        bytesByDay.firstKey(),
                        Formats.bytes(highest),
                        bytesByDay.lastKey(),
                        table("Bytes by day", "day", "uploaded", rows));
    }

    private String topics() {
        List<Topic> biggest = topics.values().stream()
                .sorted(Comparator.comparingLong(topic -> -topic.totals().bytes()))
                .limit(TOPICS)
                .toList();
        StringBuilder rows = new StringBuilder();
        for (Topic topic : biggest) {
            SegmentTotals sum = topic.totals();
            rows.append("""
                    <tr><th scope="row">%s<small>%s</small></th><td class="share"><span style="width:%s%%"></span>%s</td>
                    <td>%s</td><td>%s</td><td>%s</td><td>%s</td><td>%s</td></tr>
                    """.formatted(
                            text(topic.name()),
                            topic.id(),
                            percent(sum.bytes(), biggest.get(0).totals().bytes()),
                            Formats.bytes(sum.bytes()),
                            Formats.count(topic.partitions().sum()),
                            Formats.count(sum.segments()),
                            Formats.bytes(sum.grownBytes()),
                            sum.oldest() == null ? "" : Formats.time(sum.oldest()),
                            sum.newest() == null ? "" : Formats.time(sum.newest())));
        }
        return rows + (topics.size() > TOPICS ? row("and " + (topics.size() - TOPICS) + " smaller ones", "") : "");
    }

    private String anomalies() {
        StringBuilder html = new StringBuilder();
        anomalies.forEach((kind, found) -> {
            long count = found.count().sum();
            String more = count > SHOWN_OF_A_KIND ? row("and more", "shelfmark check --only " + kind) : "";
            String command = kind.command().isEmpty() ? "" : kind.command() + ": ";
            String explanation = text(kind.meaning() + " " + command + kind.advice());
            String rows = table(kind.name(), "partition", "detail", found.rows() + more);
            html.append(
                    "<details open><summary><b>%s</b> <span class=\"count\">%s</span></summary><p>%s</p>%s</details>\n"
                            .formatted(kind, Formats.count(count), explanation, rows));
        });
        return anomalies.isEmpty() ? "<p class=\"well\">No anomalies found.</p>" : html.toString();
    }

    private static String table(String label, String first, String second, CharSequence rows) {
        return """
                <div class="scroll" tabindex="0" role="region" aria-label="%s"><table>
                <thead><tr><th>%s</th><th>%s</th></tr></thead><tbody>%s</tbody></table></div>
                """.formatted(label, first, second, rows);
    }

    private static String row(String heading, String value) {
        return "<tr><th scope=\"row\">" + text(heading) + "</th><td>" + text(value) + "</td></tr>\n";
    }

    private static long percent(long part, long whole) {
        return whole == 0 ? 0 : Math.round(100.0 * part / whole);
    }

    /** Escapes a value for HTML. */
    private static String text(String value) {
        return value.replace("&", "&amp;")
                .replace("<", "&lt;")
                .replace(">", "&gt;")
                .replace("\"", "&quot;");
    }
}
