package dev.shelfmark.tool.inspect;

import dev.shelfmark.audit.Change;
import dev.shelfmark.audit.Filter;
import dev.shelfmark.audit.Segment;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.support.console.Column;
import dev.shelfmark.tool.support.console.Column.Form;
import dev.shelfmark.tool.support.console.OutputOption;
import dev.shelfmark.tool.support.console.Table;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import dev.shelfmark.tool.support.listing.CatalogueReader;
import dev.shelfmark.tool.support.listing.InspectCommand;
import dev.shelfmark.tool.support.log.Actor;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark history}: shows who changed which segment, when, and why. */
@Command(
        name = "history",
        description = {
            "Shows the state changes of segments and the deletions of partitions, oldest first"
                    + " within each partition. Each line says when the change happened and which broker made"
                    + " it, and gives the reason for a deletion.",
            "Brokers keep the history for rlmm.config.history.retention.ms, and imported segments"
                    + " start without a history. Offsets are shown until the segment's row is purged.",
            "Needs the auditor's privileges. If it can reach the brokers, the command uses the"
                    + " topic's current settings to distinguish retention from delete-records."
        },
        footer = {
            "",
            "Example: what happened to orders-7 during the last six hours?",
            "  shelfmark history --topic orders --partition 7 --since 6h"
        })
public final class HistoryCommand extends InspectCommand {

    private static final List<Column<Row>> COLUMNS = List.of(
            Column.of("cluster", row -> row.change.partition().cluster(), Form.GROUP),
            Column.of("topic", row -> row.change.partition().topic(), Form.GROUP),
            Column.of("topicId", row -> row.change.partition().topicId(), Form.GROUP, Form.WIDE),
            Column.of("partition", row -> row.change.partition().number(), Form.GROUP),
            Column.titled("versionText", "VERSION", row -> versionText(row.change.version()), Form.ZERO_PADDED),
            Column.of("recordedAt", row -> row.change.recordedAt(), Form.TIME),
            Column.of("changedAt", row -> row.change.changedAt().orElse(null), Form.TIME, Form.WIDE),
            Column.of("brokerId", row -> row.change.brokerId()),
            Column.of("segmentId", row -> row.change.segmentId().orElse(null)),
            Column.titled(
                    "startOffset",
                    "START",
                    row -> row.change.segment().map(Segment::startOffset).orElse(null)),
            Column.titled(
                    "endOffset",
                    "END",
                    row -> row.change.segment().map(Segment::endOffset).orElse(null)),
            Column.of("from", row -> row.change.from().orElse(null), Form.WIDE),
            Column.of("to", row -> row.change.to()),
            Column.of("why", row -> ChangeReason.of(row.change, row.topic), Form.NOTE));

    private record Row(Change change, @Nullable TopicInfo topic) {}

    @Option(
            names = "--segment",
            paramLabel = "ID",
            description = "Show only changes to the segment with this id, as printed by Kafka's tools and"
                    + " 'shelfmark segments'.")
    private @Nullable UUID segmentId;

    @Option(
            names = "--since",
            paramLabel = "TIME",
            description = "Show only changes recorded at or after this time, according to the store's clock."
                    + " Examples are 2026-05-03, '2026-05-03 10:15' (UTC) and '6h ago'.")
    private @Nullable Instant since;

    @Option(names = "--until", paramLabel = "TIME", description = "Show only changes recorded before this time.")
    private @Nullable Instant until;

    @Option(
            names = "--state",
            paramLabel = "STATE",
            split = ",",
            description = "Show only changes to these states: ${COMPLETION-CANDIDATES}.")
    private Set<Segment.State> states = EnumSet.noneOf(Segment.State.class);

    @Option(
            names = "--broker",
            paramLabel = "ID",
            description = "Show only changes made by this broker, or by 'repair'.")
    private @Nullable String broker;

    @Mixin
    private final OutputOption output = new OutputOption();

    @Override
    protected boolean canUseMetadataTopic() {
        return false;
    }

    @Override
    protected void run(CatalogueReader reader) {
        if (broker != null && !broker.matches("[0-9]+|repair")) {
            throw CommandException.usage("--broker must be a broker's id, or 'repair'");
        }
        Brokers cluster = brokers();
        try (Table<Row> rows = output.table(COLUMNS, out())) {

            Map<Uuid, TopicInfo> topics = cluster == null ? Map.of() : cluster.topics();
            catalogue(reader)
                    .history(changes(reader))
                    .filter(change -> broker == null || broker.equals(author(change)))
                    .forEach(change -> rows.add(new Row(
                            change,
                            topics.get(Uuid.fromString(change.partition().topicId())))));
            if (rows.rows() == 0) {
                reader.explainEmptyResult(filter());
            }
            progress().end();
            if (rows.rows() == 0) {
                err().println("no matching change is recorded. Brokers keep the history for"
                        + " rlmm.config.history.retention.ms, and imported segments start without a history");
            }
            rows.complete();
        }
    }

    private Filter changes(CatalogueReader reader) {
        Filter changes = reader.filter(filter()).states(states);
        changes = segmentId == null ? changes : changes.segment(TextualId.of(segmentId));
        return Period.narrow(changes, since, until);
    }

    /** Returns who made a change, in the terms of {@code --broker}. */
    private static String author(Change change) {
        return Actor.isRepair(change.brokerId()) ? "repair" : Integer.toString(change.brokerId());
    }
}
