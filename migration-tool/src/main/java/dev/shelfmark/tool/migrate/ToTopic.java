package dev.shelfmark.tool.migrate;

import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.BulkLoader.Checkpoint;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.EventDecoder;
import dev.shelfmark.tool.kafka.MetadataTopic;
import dev.shelfmark.tool.migrate.exporting.CatalogueExport;
import dev.shelfmark.tool.migrate.importing.TopicImport;
import dev.shelfmark.tool.migrate.verify.Verification;
import java.util.Map;

/**
 * Makes the metadata topic complete. It writes the whole catalogue behind a new fence, and at the very end deletes
 * everything up to that fence. So Kafka's own manager never reads a part of an export, nor what an earlier one left.
 */
final class ToTopic implements Handover.Work {
    private static final int MOST_PASSES = 4;

    private final Migration run;
    private final Map<Integer, Long> afterFence;
    private Map<Integer, Long> compared = Map.of();
    private boolean lifted;

    private ToTopic(Migration run, Map<Integer, Long> afterFence) {
        this.run = run;
        this.afterFence = afterFence;
    }

    /** Writes the catalogue to the topic while brokers change it. Takes as long as it needs. */
    static ToTopic prepare(Migration run) {
        // Deletes nothing, but shows before any write waits whether this login may.
        Fence.lift(run, Map.of(0, 0L));
        ToTopic work = new ToTopic(run, Fence.put(run));
        run.progress.line("writing the catalogue to the topic");
        work.pass(work.verification());
        // The second pass writes what came during the first, and shows differences early.
        Verification verification = work.verification();
        work.pass(verification);
        work.report("so far: ", verification);
        return work;
    }

    @Override
    public void finish() {
        for (int pass = 1; pass <= MOST_PASSES; pass++) {
            Verification verification = verification();
            if (pass(verification)) {
                report("verified: ", verification);
                skipInNextImport();
                return;
            }
        }
        throw ToolFailure.refused("the catalogue keeps changing although no broker writes; find out who writes to it");
    }

    @Override
    public void commit() {
        if (!run.topic().ends().equals(compared)) {
            throw ToolFailure.refused(
                    "someone has written to " + MetadataTopic.NAME + " since it was compared; run this again");
        }
        lifted = true;
        Fence.lift(run, afterFence);
    }

    @Override
    public boolean reversible() {
        return !lifted;
    }

    private Verification verification() {
        EventDecoder decoder = new EventDecoder(unreadable -> {
            run.ensureUnmoved();
            throw ToolFailure.refused("someone else has written to " + MetadataTopic.NAME + " (partition "
                    + unreadable.partition() + ", offset " + unreadable.offset() + "); run this again");
        });
        return new Verification(run.store, run.clusterId, decoder, run.progress, run::proceed);
    }

    private boolean pass(Verification verification) {
        MetadataTopic topic = run.topic().from(afterFence);
        compared = topic.ends();
        Runnable mayWrite = () -> {
            run.proceed();
            run.ensureUnmoved();
        };
        return new CatalogueExport(run.store, run.kafka, verification, mayWrite).pass(topic);
    }

    private void report(String label, Verification verification) {
        run.progress.line(label + verification.result("Stay with the catalogue and report this"));
        verification
                .readHoles()
                .ifPresent(holes -> run.progress.line(
                        "warning  Kafka's own manager will not find some offsets, because a segment that finished"
                                + " later hides them: " + holes));
    }

    /** The catalogue has what was exported, so a later migration imports only what follows it. */
    private void skipInNextImport() {
        String topicId = run.topic().id().toString();
        try (BulkLoader loader = run.claim()) {
            compared.forEach((partition, end) ->
                    TopicImport.require(loader.checkpoint(partition, new Checkpoint(topicId, end))));
        }
    }
}
