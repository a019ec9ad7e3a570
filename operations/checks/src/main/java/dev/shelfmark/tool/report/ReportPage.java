package dev.shelfmark.tool.report;

import com.google.common.io.Resources;
import com.samskivert.mustache.Mustache;
import com.samskivert.mustache.MustacheException;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.SegmentSum;
import dev.shelfmark.tool.report.ReportFigures.Topic;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.Json;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;

/**
 * Renders a report with the template {@code report.html}, which escapes every value in double braces.
 *
 * @param scope the clusters and the filter, in words
 * @param warnings what was not examined, or may be out of date
 */
record ReportPage(
        String scope,
        Instant now,
        List<String> warnings,
        boolean withoutBucket,
        List<Report.Section> summary,
        ReportFigures figures,
        ReportFindings findings) {

    private static final int SHOWN_TOPICS = 100;
    private static final int DAY_WIDTH = 10;

    record Total(String label, String value) {}

    record Bar(LocalDate day, String size, int x, long y, long height) {}

    record Chart(int width, List<Bar> bars, LocalDate firstDay, LocalDate lastDay, String highest) {}

    record TopicRow(
            Topic topic,
            long percent,
            String size,
            String partitions,
            String segments,
            String newSize,
            String oldest,
            String newest) {}

    record ScriptData(String topic, List<String> partitions) {}

    void writeTo(OutputStream out) throws IOException {
        Map<String, Object> model = new HashMap<>();
        model.put("style", resource("report.css"));
        model.put("script", resource("report.js"));
        model.put("version", ToolContext.version());
        model.put("scope", scope);
        model.put("time", Formats.time(now));
        model.put("warnings", warnings);
        model.put("withoutBucket", withoutBucket);
        model.put("hasSummary", !summary.isEmpty());
        model.put("summary", summary);
        model.put("totals", totals());
        model.put("chart", chart());
        model.put("topics", biggestTopics());
        model.put(
                "severalClusters",
                figures.topics().stream().map(Topic::cluster).distinct().count() > 1);
        model.put("omittedTopics", Math.max(0, figures.topics().size() - SHOWN_TOPICS));
        model.put("findings", findings.sections());
        model.put("data", figures.topics().stream().map(ReportPage::scriptData).toList());

        Writer writer = new BufferedWriter(new OutputStreamWriter(out, StandardCharsets.UTF_8));
        try {
            Mustache.compiler()
                    .zeroIsFalse(true)
                    .compile(resource("report.html"))
                    .execute(model, writer);
        } catch (MustacheException e) {
            if (e.getCause() instanceof IOException failedWrite) {
                throw failedWrite;
            }
            throw e;
        }
        writer.flush();
    }

    private static String resource(String name) throws IOException {
        return Resources.toString(Resources.getResource(ReportPage.class, name), StandardCharsets.UTF_8);
    }

    private List<Total> totals() {
        return List.of(
                new Total("size", Formats.bytes(figures.totals().bytes())),
                new Total("segments", Formats.count(figures.totals().segments())),
                new Total("partitions", Formats.count(figures.partitions())),
                new Total("topics", Formats.count(figures.topics().size())),
                new Total("new in 24 hours", Formats.bytes(figures.totals().newBytes())),
                new Total("unfinished uploads", Formats.count(figures.segmentsIn(SegmentState.COPY_SEGMENT_STARTED))),
                new Total(
                        "unfinished deletions", Formats.count(figures.segmentsIn(SegmentState.DELETE_SEGMENT_STARTED))),
                new Total("findings", Formats.count(findings.count())));
    }

    private Chart chart() {
        NavigableMap<LocalDate, Long> days = figures.bytesByDay();
        long highest = Collections.max(days.values());
        List<Bar> bars = new ArrayList<>();
        days.forEach((day, bytes) -> {
            long height = percent(bytes, highest);
            bars.add(new Bar(day, Formats.bytes(bytes), DAY_WIDTH * bars.size(), 100 - height, height));
        });
        return new Chart(DAY_WIDTH * bars.size(), bars, days.firstKey(), days.lastKey(), Formats.bytes(highest));
    }

    private List<TopicRow> biggestTopics() {
        List<Topic> biggest = figures.topics().stream()
                .sorted(Comparator.comparingLong(topic -> -topic.totals().bytes()))
                .limit(SHOWN_TOPICS)
                .toList();
        return biggest.stream()
                .map(topic -> topicRow(topic, biggest.get(0).totals().bytes()))
                .toList();
    }

    private static TopicRow topicRow(Topic topic, long biggestBytes) {
        SegmentSum sum = topic.totals();
        return new TopicRow(
                topic,
                percent(sum.bytes(), biggestBytes),
                Formats.bytes(sum.bytes()),
                Formats.count(topic.partitions().size()),
                Formats.count(sum.segments()),
                Formats.bytes(sum.newBytes()),
                timeOrEmpty(sum.oldestMs()),
                timeOrEmpty(sum.newestMs()));
    }

    /** HTML's escapes do not apply within a script, so a JSON escape keeps a topic's name from ending the element. */
    private static ScriptData scriptData(Topic topic) {
        String json = Json.line(List.of(topic.cluster(), topic.name(), topic.id(), topic.deleted()));
        return new ScriptData(json.replace("<", "\\u003c"), topic.partitions());
    }

    private static String timeOrEmpty(long timeMs) {
        return timeMs < 0 ? "" : Formats.time(Instant.ofEpochMilli(timeMs));
    }

    private static long percent(long part, long total) {
        return total == 0 ? 0 : Math.round(100.0 * part / total);
    }
}
