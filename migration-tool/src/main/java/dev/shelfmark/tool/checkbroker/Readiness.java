package dev.shelfmark.tool.checkbroker;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.migrate.brokerfile.BrokerFile;
import dev.shelfmark.tool.migrate.brokerfile.ClassPathCheck;
import dev.shelfmark.tool.migrate.brokerfile.KafkasManagerCheck;
import dev.shelfmark.tool.migrate.brokerfile.LoginCheck;
import dev.shelfmark.tool.migrate.brokerfile.SettingsCheck;
import dev.shelfmark.tool.migrate.brokerfile.TypeCheck;
import dev.shelfmark.tool.migrate.run.StateChanges;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cluster.MarkerStatus;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Runs the tests of a broker in order, and leaves out those that depend on one that has failed. */
final class Readiness {

    private final BrokerFile file;
    private final BrokerOptions brokers;
    private final ToolContext context;
    private final Messages messages;

    Readiness(BrokerFile file, BrokerOptions brokers, ToolContext context, Messages messages) {
        this.file = file;
        this.brokers = brokers;
        this.context = context;
        this.messages = messages;
    }

    List<Obstacle> check() {
        Optional<Obstacle> fundamental =
                SettingsCheck.byteOrderMark(file).or(() -> Directories.wrongUser(file, context.user()));
        if (fundamental.isPresent()) {
            return List.of(fundamental.get());
        }
        Optional<String> formatted = Directories.clusterId(file);
        try (Brokers kafka = brokers.connect(context, formatted.orElse(null))) {
            String clusterId = formatted
                    .or(() -> Optional.ofNullable(kafka).map(Brokers::clusterId))
                    .orElseThrow(() -> CommandException.usage("the cluster's id is unknown, because no log directory"
                            + " of " + file + " has a meta.properties. Format them, or add --bootstrap-server"));
            SettingsCheck.Result settings = SettingsCheck.check(file, context.providers(), clusterId);
            List<Obstacle> found = new ArrayList<>(TypeCheck.check(file));
            found.addAll(settings.obstacles());
            settings.config()
                    .flatMap(config -> Directories.unwritableState(file, config))
                    .ifPresent(found::add);
            if (found.isEmpty()) {
                messages.line("checked: the plugin's settings, and the types of Kafka's settings, as the user "
                        + context.user());
                SettingsCheck.shortReadQueue(file).ifPresent(found::add);
            }
            settings.config().ifPresent(config -> {
                classPath(config).ifPresent(found::add);
                found.addAll(LoginCheck.check(file, config, store -> catalogue(store, clusterId, kafka)));
            });
            return found;
        }
    }

    private Optional<Obstacle> classPath(RlmmConfig config) {
        Optional<Obstacle> found = ClassPathCheck.contents(
                file, config.provider(), context.environment().getOrDefault("CLASSPATH", ""));
        if (found.isEmpty()) {
            messages.line("checked: the class path has the plugin for the store "
                    + config.provider().name());
        }
        return found;
    }

    private List<Obstacle> catalogue(CatalogueStore store, String clusterId, @Nullable Brokers kafka) {
        store.verify();
        store.connectionWarning().ifPresent(messages::warning);
        ClusterRecord cluster = store.cluster(clusterId).orElse(null);
        if (cluster == null) {
            return List.of(LoginCheck.failure(
                    file,
                    "cluster " + clusterId + " is not registered in the catalogue at " + store.address(),
                    "Make sure that this is the right catalogue. If the cluster has used Shelfmark before, its"
                            + " catalogue was lost, so do not restart the broker, and follow docs/guides/recovery.md."
                            + " Only if it never has, first run 'shelfmark migrate --import-only', or 'shelfmark init'"
                            + " for a cluster without tiered data"));
        }
        messages.line(
                "checked: the login may write to " + store.address() + ", where " + StateChanges.describe(cluster));
        List<Obstacle> found = new ArrayList<>();
        if (cluster.state().sourceOfTruth() == ClusterState.SourceOfTruth.TOPIC) {
            KafkasManagerCheck.address(file).ifPresent(found::add);
            if (kafka != null) {
                found.addAll(KafkasManagerCheck.compare(file, kafka, kafka.layout()));
            }
        } else if (kafka != null) {
            cutover(store, cluster, kafka).ifPresent(found::add);
        }
        new BucketCheck(file, store.listing(), cluster, messages).check().ifPresent(found::add);
        return found;
    }

    /** A catalogue from a rehearsal or a mistaken {@code init} is ready while the cluster still uses Kafka's topic. */
    private Optional<Obstacle> cutover(CatalogueStore store, ClusterRecord cluster, Brokers kafka) {
        MarkerStatus marker = MarkerStatus.read(store.administration(), store.listing(), cluster, kafka);
        return switch (marker.kind()) {
            case FINE, NEVER_WRITTEN -> Optional.empty();
            case UNREADABLE, NOT_CONFIGURED ->
                Optional.of(
                        file.notTried(marker.text(), "Make sure that " + store.address() + " is the right catalogue"));
            case MISSING ->
                Optional.of(LoginCheck.failure(
                        file,
                        "the cluster is ready in the catalogue at " + store.address() + ", but " + marker.text(),
                        "During a migration, name the catalogue that holds the import. If this is the right one,"
                                + " follow the advice of 'shelfmark check' first"));
        };
    }
}
