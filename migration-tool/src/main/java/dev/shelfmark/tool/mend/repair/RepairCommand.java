package dev.shelfmark.tool.mend.repair;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.PacedListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.tool.audit.walk.SegmentGrouping;
import dev.shelfmark.tool.bucket.ObjectStorage;
import dev.shelfmark.tool.bucket.SegmentLayout;
import dev.shelfmark.tool.cli.Target;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cli.failure.FileErrors;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.cluster.ForeignBrokers;
import dev.shelfmark.tool.inspect.CatalogueWalk;
import dev.shelfmark.tool.inspect.PartitionFilter;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.mend.MendCommand;
import dev.shelfmark.tool.mend.repair.find.HeadSearch;
import dev.shelfmark.tool.mend.repair.find.RepairSearch;
import dev.shelfmark.tool.mend.repair.plan.RepairItem;
import dev.shelfmark.tool.mend.repair.plan.RepairKind;
import dev.shelfmark.tool.mend.repair.plan.RepairPlan;
import dev.shelfmark.tool.mend.repair.plan.RepairSettings;
import dev.shelfmark.tool.mend.repair.run.RepairRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark repair}: repairs what {@code check} and {@code orphans} find. */
@Command(
        name = "repair",
        description = {
            "Mends findings of 'check' and 'orphans' that have one right answer: rows without objects, objects without "
                    + "rows, segments of deleted topics, uploads and deletions that never ended, heads older than "
                    + "their segments. Brokers keep running. Without --yes or --apply it changes nothing and shows "
                    + "what it would do. Everything else is listed with the reason, and left alone.",
            "Each item is checked again right before it is changed. If a run was stopped, run it again. "
                    + "docs/repair.md explains each kind. Needs the owner's rights, and the right to "
                    + "delete objects. Exit code 1 if something was left alone or had changed; the rest is done."
        },
        footer = {
            "",
            "Example: what a deleted topic left behind, first as a plan",
            "  shelfmark repair --config owner.properties --bootstrap-server broker:9092 \\",
            "      --bucket tier --layout aiven --kind UNKNOWN_TOPIC --plan plan.jsonl",
            "  shelfmark repair --config owner.properties --bootstrap-server broker:9092 \\",
            "      --bucket tier --layout aiven --apply plan.jsonl"
        })
public final class RepairCommand extends MendCommand {

    private static final int MOST_REQUESTS = 256;

    @Mixin
    private final KindOptions kinds = new KindOptions();

    @Option(
            names = "--plan",
            paramLabel = "FILE",
            description = "Write to FILE what would be done and why, one line of JSON each.")
    private @Nullable Path plan;

    @Option(names = "--yes", description = "Do what is planned.")
    private boolean yes;

    @Option(
            names = "--apply",
            paramLabel = "FILE",
            description = "Do what is in FILE, which an earlier run wrote with --plan, and nothing else. What has "
                    + "changed since is left alone.")
    private @Nullable Path apply;

    @Option(
            names = "--requests",
            paramLabel = "N",
            defaultValue = "16",
            description = "Delete up to N objects at once. The default is ${DEFAULT-VALUE}.")
    private int requests = 16;

    @Option(
            names = "--rows-per-second",
            paramLabel = "N",
            defaultValue = "20000",
            description = "Ask the store for at most N rows a second while it plans. The default is ${DEFAULT-VALUE}.")
    private double rowsPerSecond = 20_000;

    public RepairCommand(ToolContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        requireSense();
        Target store = target();
        try (ObjectStorage storage = source.openStorage()) {
            SegmentLayout chosen = storage == null ? null : layout.layout();
            try (Brokers asked = connect()) {
                return run(store, storage, chosen, asked);
            }
        }
    }

    private void requireSense() {
        Set<RepairKind> wanted = kinds.kinds();
        if (apply != null) {
            if (!wanted.isEmpty() || yes || plan != null) {
                throw ToolFailure.usage("--apply does what its file says: leave out --kind, --plan and --yes");
            }
        } else if (wanted.isEmpty()) {
            throw ToolFailure.usage("--kind is missing: it says what to mend; give some of "
                    + Arrays.toString(RepairKind.values()).replaceAll("[\\[\\]]", ""));
        }
        if (requests < 1 || requests > MOST_REQUESTS) {
            throw ToolFailure.usage("--requests must be from 1 to " + MOST_REQUESTS);
        }
        if (!(rowsPerSecond > 0)) {
            throw ToolFailure.usage("--rows-per-second must be above 0");
        }
        if (plan != null) {
            FileErrors.ensureWritable("--plan", plan);
        }
    }

    private int run(
            Target store, @Nullable ObjectStorage storage, @Nullable SegmentLayout chosen, @Nullable Brokers asked) {
        for (RepairKind kind : kinds.kinds()) {
            if (kind.ofObjects() && storage == null) {
                throw ToolFailure.usage(kind + " needs the remote storage: add --bucket BUCKET or --directory DIR");
            } else if (kind.ofBrokers() && asked == null) {
                throw ToolFailure.usage(
                        kind + ": only brokers know whether it is over. Give --bootstrap-server HOST:PORT");
            }
        }
        if (asked != null) {
            requireSoleCluster(store, asked);
        }
        RepairSettings settings =
                kinds.settings(clusterId(asked), context.clock().instant(), source.prefix());
        try (CatalogueListing listing = store.listing();
                CatalogueStore catalogue = store.recordingStore();
                RepairReport report = new RepairReport(output.format(), out(), err(), progress())) {
            listing.verify();
            catalogue.verify();
            RepairRun.requireState(
                    settings.clusterId(),
                    catalogue.cluster(settings.clusterId()),
                    apply != null || settings.kinds().equals(Set.of(RepairKind.ROW_WITHOUT_OBJECT)));
            Path file = apply;
            if (file != null) {
                apply(file, settings, listing, catalogue, storage, chosen, asked, report);
            } else {
                plan(settings, listing, catalogue, storage, chosen, asked, report);
            }
            report.summary(yes || apply != null);
            return report.trouble() ? ExitCode.REFUSED.code() : ExitCode.OK.code();
        } finally {
            progress().end();
        }
    }

    private void requireSoleCluster(Target store, Brokers asked) {
        try (StoreAdministration administration = store.administration()) {
            List<Integer> foreign =
                    ForeignBrokers.find(administration, asked, context.clock().instant());
            if (!foreign.isEmpty()) {
                throw ToolFailure.refused(
                        "the brokers " + foreign + " use the catalogue of cluster " + asked.clusterId()
                                + ", but are not registered with this Kafka cluster. If they belong to another cluster with the same"
                                + " id, its live topics look like deleted ones here: stop one of the two, or give it a catalogue of its"
                                + " own. If you have removed them, run this again an hour later. Nothing was changed");
            }
        }
    }

    private void plan(
            RepairSettings settings,
            CatalogueListing listing,
            CatalogueStore catalogue,
            @Nullable ObjectStorage storage,
            @Nullable SegmentLayout chosen,
            @Nullable Brokers asked,
            RepairReport report) {
        try {
            // The plan is complete before anything is applied.
            Path whole = Files.createTempFile(kinds.workDirectory(), "shelfmark-plan-", ".jsonl");
            try {
                // Closing the paced listing would close the underlying one, which is still needed.
                CatalogueListing paced = PacedListing.of(listing, rowsPerSecond);
                try (RepairPlan items = new RepairPlan(whole)) {
                    search(settings, paced, catalogue, storage, chosen, asked, items::add);
                }
                if (plan != null) {
                    Files.copy(whole, plan, StandardCopyOption.REPLACE_EXISTING);
                }
                if (yes) {
                    apply(whole, settings, listing, catalogue, storage, chosen, asked, report);
                } else {
                    RepairPlan.read(whole, report::planned);
                }
            } finally {
                Files.deleteIfExists(whole);
            }
        } catch (IOException e) {
            throw ToolFailure.usage("can't write the plan: " + FileErrors.reason(e), e);
        }
    }

    private void search(
            RepairSettings settings,
            CatalogueListing listing,
            CatalogueStore catalogue,
            @Nullable ObjectStorage storage,
            @Nullable SegmentLayout chosen,
            @Nullable Brokers asked,
            Consumer<RepairItem> items) {
        if (storage != null && chosen != null && settings.kinds().stream().anyMatch(RepairKind::ofObjects)) {
            try (SegmentGrouping segments = new SegmentGrouping(settings.workDirectory())) {
                RepairSearch search = new RepairSearch(settings, chosen, catalogue, asked, segments, items);
                search.run(
                        storage,
                        walk(listing, null),
                        listed -> progress().soFar(() -> String.format(Locale.ROOT, "listed %,d objects", listed)));
                progress()
                        .line(String.format(
                                Locale.ROOT,
                                "compared %,d objects with the catalogue; %,d do not match the layout, %,d segments "
                                        + "are too young to judge",
                                segments.objects(),
                                segments.foreignObjects(),
                                search.tooYoung()));
            }
        }
        if (settings.mends(RepairKind.HEAD_MISMATCH) || settings.mends(RepairKind.HIGHEST_OFFSET_TOO_LOW)) {
            HeadSearch heads = new HeadSearch(settings, listing, catalogue, items);
            walk(listing, settings.clusterId())
                    .partitions(
                            heads::examine,
                            row -> progress()
                                    .line("warning: partition " + row.id() + " can't be read: " + row.reason()));
        }
    }

    private CatalogueWalk walk(CatalogueListing listing, @Nullable String clusterId) {
        return new CatalogueWalk(
                listing,
                new PartitionFilter(clusterId, null, Set.of()),
                CatalogueListing.MAX_PAGE,
                context.stopped(),
                walk -> progress()
                        .soFar(() -> String.format(
                                Locale.ROOT,
                                "looked at %,d segments of %,d partitions",
                                walk.segments(),
                                walk.partitions())));
    }

    private void apply(
            Path file,
            RepairSettings settings,
            CatalogueListing listing,
            CatalogueStore catalogue,
            @Nullable ObjectStorage storage,
            @Nullable SegmentLayout chosen,
            @Nullable Brokers asked,
            RepairReport report) {
        try (RepairRun run = new RepairRun(
                settings,
                listing,
                catalogue,
                asked,
                storage,
                chosen,
                requests,
                context.clock(),
                context.stopped(),
                report::ended)) {
            run.run(file);
        }
    }
}
