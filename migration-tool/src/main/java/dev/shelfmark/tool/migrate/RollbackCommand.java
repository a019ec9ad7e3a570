package dev.shelfmark.tool.migrate;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.tool.cli.BrokerOptions;
import dev.shelfmark.tool.cli.Target;
import dev.shelfmark.tool.cli.ToolCommand;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.migrate.cutover.BrokerAcknowledgements;
import dev.shelfmark.tool.migrate.cutover.ClusterStateChange;
import dev.shelfmark.tool.migrate.cutover.Cutover;
import dev.shelfmark.tool.migrate.cutover.RollbackToTopic;
import dev.shelfmark.tool.migrate.exporting.CatalogueSnapshot;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark rollback}: makes the metadata topic the source of truth again while the brokers run. */
@Command(
        name = "rollback",
        description = {
            "Moves a cluster from the catalogue back to Kafka's metadata topic, while its brokers run in bridge mode"
                    + " (rlmm.config.migration.mode=bridge): ready, draining_to_bridged, bridged. The topic is "
                    + "brought up to date first, and again while writes wait, until Kafka's own cache of it gives every "
                    + "answer that the catalogue gives.",
            "It gives up after the deadline and returns to ready. If a run was killed, run the command again: it "
                    + "finishes the work or undoes it."
        },
        footer = {
            "",
            "Example:",
            "  shelfmark rollback --config server.properties --user shelfmark_owner \\",
            "      --bootstrap-server broker:9092 --command-config client.properties"
        })
public final class RollbackCommand extends ToolCommand {

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Mixin
    private final PauseOptions pause = new PauseOptions();

    @Option(
            names = "--forget-unknown",
            description =
                    "As in 'shelfmark export': delete from the topic what only the topic has and was not imported.")
    private boolean forgetUnknown;

    public RollbackCommand(ToolContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        Target where = target();
        try (Brokers cluster = context.brokers().connect(brokers.required());
                CatalogueListing listing = where.listing();
                StoreAdministration administration = where.administration();
                CatalogueStore store = where.store()) {
            SchemaCheck.ensureCurrent(administration);
            String id = cluster.clusterId();
            RollbackToTopic work = new RollbackToTopic(
                    cluster,
                    store,
                    id,
                    () -> CatalogueSnapshot.of(listing, administration, cluster, id, forgetUnknown),
                    progress(),
                    context.stopped(),
                    pause.deadline(),
                    progress()::line);
            new Cutover(
                            Cutover.Route.BACK_TO_THE_TOPIC,
                            new ClusterStateChange(administration, id, context.clock(), context.user()),
                            new BrokerAcknowledgements(
                                    cluster, administration, id, pause.absent(), progress()::line, context.stopped()),
                            cluster,
                            work,
                            pause.deadline(),
                            progress()::line)
                    .run();
        } finally {
            progress().end();
        }
        return ExitCode.OK.code();
    }
}
