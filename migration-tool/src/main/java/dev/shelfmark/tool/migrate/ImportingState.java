package dev.shelfmark.tool.migrate;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.BulkLoader.Checkpoint;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.cli.Target;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.cluster.ClusterRecords;
import dev.shelfmark.tool.kafka.MetadataTopic;
import dev.shelfmark.tool.migrate.importing.DryRunLoader;
import dev.shelfmark.tool.migrate.importing.ImportPreflight;
import dev.shelfmark.tool.migrate.importing.PreflightFinding;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Ensures that only one import of a cluster runs at a time, and only while the cluster is importing. */
final class ImportingState {

    /**
     * How long a claim lasts without renewal. Longer than any step of an import; a killed import blocks others for this
     * time.
     */
    static final Duration TERM = Duration.ofSeconds(60);

    private static final Duration LOOK_AGAIN = Duration.ofSeconds(1);

    private final StoreAdministration administration;
    private final ToolContext context;
    private final String clusterId;
    private final ImportPreflight preflight;
    private final Consumer<String> notices;

    ImportingState(
            StoreAdministration administration,
            ToolContext context,
            String clusterId,
            ImportPreflight preflight,
            Consumer<String> notices) {
        this.administration = administration;
        this.context = context;
        this.clusterId = clusterId;
        this.preflight = preflight;
        this.notices = notices;
    }

    /**
     * An opened import.
     *
     * @param findings what was found about earlier imports
     */
    record Way(CatalogueStore store, BulkLoader loader, List<PreflightFinding> findings) implements AutoCloseable {
        @Override
        public void close() {
            try (store) {
                loader.close();
            }
        }
    }

    /** Checks the store's schema and the cluster's registration. */
    List<PreflightFinding> findings() {
        SchemaCheck.ensureCurrent(administration);
        return List.of(preflight.registration(clusterId, administration.cluster(clusterId)));
    }

    /**
     * Opens a dry run, which imports into a catalogue in memory. The findings are about the real catalogue.
     *
     * @param again asks the brokers for the topic again
     */
    Way rehearsal(MetadataTopic topic, Supplier<Optional<MetadataTopic>> again) {
        Map<Integer, Checkpoint> checkpoints = administration.checkpoints(clusterId);
        List<PreflightFinding> findings =
                preflight.progress(ImportPreflight.asOf(checkpoints, topic, again), checkpoints);
        DryRunLoader rehearsal = new DryRunLoader(clusterId, topic);
        return new Way(rehearsal.store(), rehearsal.loader(), findings);
    }

    /**
     * Claims the import, and registers the cluster as importing unless a finding refuses the import.
     *
     * @param again asks the brokers for the topic again
     */
    Way open(MetadataTopic topic, Supplier<Optional<MetadataTopic>> again, Target target) {
        BulkLoader loader = claim();
        try {
            List<PreflightFinding> findings =
                    preflight.progress(ImportPreflight.asOf(loader.checkpoints(), topic, again), loader);
            if (findings.stream().noneMatch(finding -> finding.verdict() == PreflightFinding.Verdict.REFUSED)) {
                boolean unused = new ClusterRecords(administration, context.clock(), context.user())
                        .registerIfUnknown(clusterId, ClusterState.IMPORTING, "import of " + MetadataTopic.NAME);
            }
            return new Way(target.store(), loader, findings);
        } catch (RuntimeException e) {
            loader.close();
            throw e;
        }
    }

    /**
     * Takes the claim. If someone else has it, waits until it expires, because its holder may have been killed. If it
     * is renewed meanwhile, its holder is alive, and the import is refused.
     */
    private BulkLoader claim() {
        Optional<Instant> first = Optional.empty();
        while (true) {
            LoadClaim claim = administration.claimLoad(clusterId, context.user(), TERM);
            if (claim instanceof LoadClaim.Granted granted) {
                return granted.loader();
            }
            LoadClaim.Held held = (LoadClaim.Held) claim;
            if (first.isPresent() && !held.until().equals(first.get())) {
                throw ToolFailure.refused("another import of cluster " + clusterId + " is running, by " + held.holder()
                        + ": let it finish, or stop it and run this again");
            }
            if (first.isEmpty()) {
                notices.accept("the last import, by " + held.holder() + ", may still be running: waiting until "
                        + held.until() + " to see");
            }
            first = Optional.of(held.until());
            pause();
        }
    }

    private void pause() {
        try {
            Thread.sleep(LOOK_AGAIN.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw ToolFailure.refused("interrupted while waiting for another import of cluster " + clusterId);
        }
        if (context.stopped().getAsBoolean()) {
            throw ToolFailure.refused("stopped while waiting for another import of cluster " + clusterId);
        }
    }
}
