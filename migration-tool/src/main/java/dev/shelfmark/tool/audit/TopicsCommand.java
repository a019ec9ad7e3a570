package dev.shelfmark.tool.audit;

import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.tool.audit.walk.CatalogueWalk;
import dev.shelfmark.tool.audit.walk.SegmentFilter;
import dev.shelfmark.tool.audit.walk.SegmentTotals;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.console.Column;
import dev.shelfmark.tool.cli.console.OutputOption;
import dev.shelfmark.tool.cli.console.RowWriter;
import dev.shelfmark.tool.cli.failure.ExitCode;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code shelfmark topics}: lists the topics with their segments and sizes. */
@Command(
        name = "topics",
        description = {
            "Shows for each topic how many segments and bytes it has in the remote storage, in which states, of which time, and how"
                    + " much it grew. A name that was used again shows once for each topic id.",
            "Needs an auditor's rights; contacts no broker."
        },
        footer = {
            "",
            "Example: what do the payment topics cost?",
            "  shelfmark topics --config auditor.properties --topic 'payments*' \\",
            "      --aiven-remote-size --price 0.023"
        })
final class TopicsCommand extends AuditCommand {

    @Mixin
    private final SegmentOptions segments = new SegmentOptions();

    @Mixin
    private final GrowthOption growth = new GrowthOption();

    @Mixin
    private final StoredSizes sizes = new StoredSizes();

    @Mixin
    private final OutputOption output = new OutputOption();

    TopicsCommand(ToolContext context) {
        super(context);
    }

    private record TopicKey(String clusterId, UUID topicId) {}

    private static final class Topic {
        String name = "";
        long partitions;
        final SegmentTotals totals;

        Topic(Instant grownSince) {
            totals = new SegmentTotals(grownSince);
        }
    }

    @Override
    int run(CatalogueListing listing) {
        SegmentFilter filter = segments.filter();
        Instant grownSince = growth.since(context.clock());
        sizes.read();
        Map<TopicKey, Topic> topics = new LinkedHashMap<>();
        CatalogueWalk walk = walk(listing);
        walk.partitions(
                partition -> {
                    Topic topic = topics.computeIfAbsent(
                            new TopicKey(
                                    partition.key().clusterId(), partition.key().topicId()),
                            unused -> new Topic(grownSince));
                    topic.name = partition.topicName();
                    topic.partitions++;
                    // 'check' reports unreadable rows.
                    walk.segments(
                            partition.key(),
                            filter,
                            segment -> {
                                topic.totals.add(segment);
                                sizes.add(partition.key().topicId(), segment);
                            },
                            unreadable -> {});
                },
                this::unreadable);
        progress().end();
        try (RowWriter rows = output.rows(out(), columns())) {
            biggestFirst(topics)
                    .forEach((key, topic) -> rows.row(
                            key.clusterId(),
                            topic.name,
                            TextualId.of(key.topicId()),
                            topic.partitions,
                            topic.totals.segments(),
                            topic.totals.bytes(),
                            sizes.bytes(key.topicId()),
                            sizes.cost(key.topicId(), topic.totals.bytes()),
                            topic.totals.in(SegmentState.COPY_SEGMENT_STARTED),
                            topic.totals.in(SegmentState.COPY_SEGMENT_FINISHED),
                            topic.totals.in(SegmentState.DELETE_SEGMENT_STARTED),
                            topic.totals.in(SegmentState.DELETE_SEGMENT_FINISHED),
                            topic.totals.oldest(),
                            topic.totals.newest(),
                            topic.totals.grownSegments(),
                            topic.totals.grownBytes()));
            rows.complete();
        }
        if (sizes.wanted()) {
            err().println("note: " + sizes.explanation());
        }
        return ExitCode.OK.code();
    }

    private List<Column> columns() {
        return List.of(
                Column.of("cluster"),
                Column.of("topic"),
                Column.of("topicId").onlyWide(),
                Column.count("partitions").onlyWide(),
                Column.count("segments"),
                Column.bytes("bytes").titled("SIZE"),
                Column.bytes("storedBytes").titled("STORED"),
                Column.of("costPerMonth").titled("COST"),
                Column.count("copyStarted").onlyWide(),
                Column.count("copyFinished").onlyWide(),
                Column.count("deleteStarted").onlyWide(),
                Column.count("deleteFinished").onlyWide(),
                Column.date("oldest"),
                Column.date("newest"),
                growth.segments(),
                growth.bytes());
    }

    private static Map<TopicKey, Topic> biggestFirst(Map<TopicKey, Topic> topics) {
        Map<TopicKey, Topic> sorted = new LinkedHashMap<>();
        topics.entrySet().stream()
                .sorted(Comparator.comparingLong((Map.Entry<TopicKey, Topic> entry) ->
                                entry.getValue().totals.bytes())
                        .reversed()
                        .thenComparing(entry -> entry.getValue().name))
                .forEach(entry -> sorted.put(entry.getKey(), entry.getValue()));
        return sorted;
    }
}
