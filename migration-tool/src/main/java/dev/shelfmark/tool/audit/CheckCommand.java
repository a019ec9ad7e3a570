package dev.shelfmark.tool.audit;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.tool.audit.check.Anomaly;
import dev.shelfmark.tool.audit.check.AnomalyKind;
import dev.shelfmark.tool.audit.check.CatalogueCheck;
import dev.shelfmark.tool.audit.check.CheckSettings;
import dev.shelfmark.tool.audit.check.ClusterTopics;
import dev.shelfmark.tool.audit.check.Finding;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.console.Column;
import dev.shelfmark.tool.cli.console.OutputOption;
import dev.shelfmark.tool.cli.console.RowWriter;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.cluster.Coverage;
import dev.shelfmark.tool.cluster.ForeignBrokers;
import dev.shelfmark.tool.inspect.CatalogueWalk;
import dev.shelfmark.tool.inspect.InspectCommand;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark check}: looks for anomalies in the catalogue. */
@Command(
        name = "check",
        description = {
            "Looks for anomalies: gaps and overlaps, uploads and deletions that never ended, wrong heads, "
                    + "unreadable rows, and more. docs/audit.md explains each. Findings are confirmed by reading "
                    + "the partition again, so work in progress is not reported.",
            "With --bootstrap-server it also finds uploads that are far behind and segments of topics that the cluster "
                    + "no longer has, and uses each topic's retention; the Kafka login then needs the right to describe every topic. Exit "
                    + "code 1 if it finds an anomaly. Needs an auditor's rights; changes nothing."
        },
        footer = {"", "Example:", "  shelfmark check --config auditor.properties --bootstrap-server broker:9092"})
public final class CheckCommand extends InspectCommand {

    private static final List<Column> COLUMNS = List.of(
            Column.of("kind"),
            Column.of("cluster"),
            Column.of("topic"),
            Column.of("topicId").onlyWide(),
            Column.of("partition"),
            Column.note("segmentId"),
            Column.of("startOffset"),
            Column.of("endOffset"),
            Column.of("epoch").onlyWide(),
            Column.note("since"),
            Column.note("detail"));

    /** Sorts by kind, in the order of {@link AnomalyKind}. */
    private static final Comparator<List<@Nullable Object>> BY_KIND =
            Comparator.comparing(row -> (AnomalyKind) Objects.requireNonNull(row.get(0)));

    @Mixin
    private final CheckOptions options = new CheckOptions();

    @Option(
            names = "--only",
            paramLabel = "KIND",
            split = ",",
            description = "Show only anomalies of these kinds: ${COMPLETION-CANDIDATES}.")
    private Set<AnomalyKind> only = EnumSet.noneOf(AnomalyKind.class);

    @Option(
            names = "--metrics",
            paramLabel = "FILE",
            description =
                    "Also write how many anomalies of each kind there are, and since when, to FILE for node exporter's"
                            + " textfile collector. The name must end in .prom. FILE is replaced only by a check that ran to its end.")
    private @Nullable Path metrics;

    @Mixin
    private final OutputOption output = new OutputOption();

    public CheckCommand(ToolContext context) {
        super(context);
    }

    @Override
    protected int run(CatalogueListing listing) {
        CheckSettings settings = options.settings(context);
        CheckMetrics written = metrics == null ? null : new CheckMetrics(metrics);
        CatalogueWalk walk = walk(listing);
        Map<AnomalyKind, Long> counts = new EnumMap<>(AnomalyKind.class);
        try (ClusterTopics topics = options.topics(context, listing, err()::println);
                CatalogueStore store = target().store();
                RowWriter rows = output.rows(out(), COLUMNS).sortedBy(BY_KIND)) {
            Consumer<Anomaly> found = anomaly -> {
                if (only.isEmpty() || only.contains(anomaly.finding().kind())) {
                    counts.merge(anomaly.finding().kind(), 1L, Long::sum);
                    if (written != null) {
                        written.add(anomaly);
                    }
                    print(rows, anomaly);
                }
            };
            CatalogueCheck check = new CatalogueCheck(walk, store, settings, topics, found);
            check.run();
            refusals().forEach(found);
            if (topics != null) {
                foreign(topics).forEach(found);
                notCovered(topics, store).forEach(found);
            }
            progress().end();
            if (rows.rows() == 0 && output.isTable()) {
                rows.abandon();
            }
            summary(walk, check, counts);
            rows.complete();
        }
        if (written != null) {
            written.write(context.clock().instant());
        }
        return counts.isEmpty() ? ExitCode.OK.code() : ExitCode.REFUSED.code();
    }

    /** What brokers say of the catalogue in their heartbeats, which it cannot know itself. */
    private List<Anomaly> refusals() {
        List<Anomaly> refusals = new ArrayList<>();
        String wanted = filter().cluster();
        try (StoreAdministration administration = target().administration()) {
            for (ClusterRecord cluster : administration.clusters()) {
                for (BrokerHeartbeat beat : administration.heartbeats(cluster.clusterId())) {
                    // Otherwise it waits for something else before it acts on the cluster's state.
                    if (beat.acknowledgedRevision() == cluster.revision()
                            && !beat.waitingFor().isEmpty()
                            && (wanted == null || wanted.equals(cluster.clusterId()))) {
                        refusals.add(Anomaly.ofCluster(
                                cluster.clusterId(),
                                AnomalyKind.REFUSED_BY_BROKER,
                                "broker " + beat.brokerId() + " waits for " + beat.waitingFor()));
                    }
                }
            }
        }
        return refusals;
    }

    private List<Anomaly> foreign(ClusterTopics topics) {
        try (StoreAdministration administration = target().administration()) {
            return ForeignBrokers.find(
                            administration, topics.brokers(), context.clock().instant())
                    .stream()
                    .map(broker -> Anomaly.ofCluster(
                            topics.clusterId(),
                            AnomalyKind.FOREIGN_BROKER,
                            "broker " + broker + " is not registered with this Kafka cluster"))
                    .toList();
        }
    }

    /** Gaps between segments are found without brokers; these lie before the first segment, or after the last. */
    private List<Anomaly> notCovered(ClusterTopics topics, CatalogueStore store) {
        List<Coverage.Gap> gaps;
        try {
            gaps = Coverage.gaps(topics.brokers(), store);
        } catch (ToolFailure e) {
            err().println(
                            "warning: it is not known whether the catalogue has everything that brokers have in the remote"
                                    + " storage only: " + e.getMessage());
            return List.of();
        }
        return gaps.stream()
                .filter(gap -> gap.atAnEnd()
                        && filter().passes(
                                        KafkaMapping.key(topics.clusterId(), gap.partition()),
                                        gap.partition().topic()))
                .map(gap -> new Anomaly(
                        topics.clusterId(),
                        gap.partition().topic(),
                        gap.partition().topicId().toString(),
                        gap.partition().partition(),
                        new Finding(
                                AnomalyKind.NOT_COVERED,
                                null,
                                gap.start(),
                                gap.end(),
                                null,
                                null,
                                "brokers no longer have offsets " + gap.start() + " to " + gap.end()
                                        + " themselves, and no readable segment holds them")))
                .toList();
    }

    private static void print(RowWriter rows, Anomaly anomaly) {
        Finding finding = anomaly.finding();
        rows.row(
                finding.kind(),
                anomaly.clusterId(),
                anomaly.topic(),
                anomaly.topicId(),
                anomaly.partition(),
                finding.segmentId(),
                finding.startOffset(),
                finding.endOffset(),
                finding.epoch(),
                finding.since(),
                finding.detail());
    }

    private void summary(CatalogueWalk walk, CatalogueCheck check, Map<AnomalyKind, Long> counts) {
        counts.forEach(
                (kind, count) -> err().println(count + " x " + kind + ": " + kind.meaning() + " " + kind.advice()));
        if (check.restless() > 0) {
            err().println("note: " + check.restless()
                    + " partitions changed in every pass, so their heads could not be compared; run the check again");
        }
        err().println((counts.isEmpty() ? "no anomalies found: " : "checked ") + walk.partitions() + " partitions, "
                + walk.segments() + " segments");
    }
}
