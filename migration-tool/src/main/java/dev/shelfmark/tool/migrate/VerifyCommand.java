package dev.shelfmark.tool.migrate;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.tool.cli.BrokerOptions;
import dev.shelfmark.tool.cli.Target;
import dev.shelfmark.tool.cli.ToolCommand;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.console.Column;
import dev.shelfmark.tool.cli.console.OutputOption;
import dev.shelfmark.tool.cli.console.Table;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.MetadataTopic;
import dev.shelfmark.tool.migrate.verify.Difference;
import dev.shelfmark.tool.migrate.verify.Verification;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark verify}: compares the catalogue with Kafka's own cache of the metadata topic. */
@Command(
        name = "verify",
        description = {
            "Rebuilds Kafka's own metadata cache from the topic __remote_log_metadata and compares every list, "
                    + "every lookup at a boundary and every highest offset with the catalogue. A partition that "
                    + "only the catalogue has counts as a difference. Works before and after the cutover: "
                    + "partitions that brokers have changed since are compared with their history, and new ones "
                    + "are counted. Needs an auditor's rights; changes nothing.",
            "Exit code 1 if there is an unexpected difference. docs/differences.md explains the expected ones."
        },
        footer = {"", "Example:", "  shelfmark verify --config server.properties --bootstrap-server broker:9092"})
public final class VerifyCommand extends ToolCommand {

    private static final List<Column> COLUMNS = List.of(
            Column.of("kind"),
            Column.of("topic"),
            Column.of("topicId").onlyWide(),
            Column.of("partition"),
            Column.note("question"),
            Column.note("kafka"),
            Column.note("catalogue"));

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Option(
            names = "--limit",
            paramLabel = "N",
            defaultValue = "50",
            description = "Show at most N differences of each kind; all are counted. The default is ${DEFAULT-VALUE}.")
    private int limit = 50;

    @Option(
            names = "--show-expected",
            description = "Also show expected differences, such as read holes of Kafka's cache.")
    private boolean showExpected;

    @Mixin
    private final OutputOption output = new OutputOption();

    private final Map<Difference.Kind, Long> counts = new EnumMap<>(Difference.Kind.class);
    private final List<Difference> shown = new ArrayList<>();

    public VerifyCommand(ToolContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        if (limit < 0) {
            throw ToolFailure.usage("--limit must be 0 or more");
        }
        output.require(COLUMNS);
        Target where = target();
        try (CatalogueListing listing = where.listing();
                CatalogueStore store = where.store();
                Brokers cluster = context.brokers().connect(brokers.required())) {
            listing.verify();
            MetadataTopic topic = cluster.metadataTopic()
                    .orElseThrow(() -> ToolFailure.refused(
                            "the cluster has no topic " + MetadataTopic.NAME + ": there is nothing to compare with"));
            String id = cluster.clusterId();
            if (store.cluster(id).isEmpty()) {
                throw ToolFailure.refused(
                        "cluster " + id + " is not registered: there is nothing to compare with; check --config");
            }
            Verification verification =
                    new Verification(store, listing, cluster, topic, progress(), context.stopped(), this::found);
            verification.run();
            progress().end();
            return print(verification);
        } finally {
            progress().end();
        }
    }

    private void found(Difference difference) {
        long seen = counts.merge(difference.kind(), 1L, Long::sum);
        if (seen <= limit && (showExpected || !difference.kind().expected())) {
            shown.add(difference);
        }
    }

    private int print(Verification verification) {
        Table table = new Table(COLUMNS);
        shown.sort(Comparator.comparing(Difference::kind).thenComparing(Difference::topic));
        shown.forEach(found -> table.row(
                found.kind(),
                found.topic(),
                found.topicId(),
                found.partition(),
                found.question(),
                found.kafka(),
                found.catalogue()));
        if (!output.isTable() || !shown.isEmpty()) {
            output.print(table, out());
        }
        long unexpected = counts.entrySet().stream()
                .filter(entry -> !entry.getKey().expected())
                .mapToLong(Map.Entry::getValue)
                .sum();
        counts.forEach(
                (kind, count) -> err().println((kind.expected() ? "expected  " : "different ") + count + " x " + kind));
        if (verification.misplaced() > 0) {
            err().println("note      " + verification.misplaced()
                    + " partitions have events in metadata partitions that Kafka does not read: not compared");
        }
        if (verification.newSince() > 0) {
            err().println(
                            "note      " + verification.newSince()
                                    + " partitions are only in the catalogue, which brokers write now: there is nothing to compare them with");
        }
        if (verification.movedOn() > 0) {
            err().println("note      " + verification.movedOn()
                    + " partitions have changed since the topic was read: compared with their history");
        }
        err().println(String.format(
                Locale.ROOT,
                "%s: %,d partitions match (%,d lookups compared)",
                unexpected == 0 ? "OK" : String.format(Locale.ROOT, "%,d differences", unexpected),
                verification.same(),
                verification.questions()));
        return unexpected == 0 ? ExitCode.OK.code() : ExitCode.REFUSED.code();
    }
}
