package dev.shelfmark.tool.migrate.brokerfile;

import static dev.shelfmark.tool.migrate.shared.BrokerInstructions.CLASS_PATH;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.strimzi.ManifestChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Tests the new version of Strimzi's resource, including its class path and its login. That is safe and meaningful,
 * because the resource is the operator's own file, and the command's pod has the brokers' user and volumes.
 */
final class ResourceCheck {

    private final Migration run;
    private final BrokerFile file;
    private final ManifestChange change;

    ResourceCheck(Migration run, BrokerFile file, ManifestChange change) {
        this.run = run;
        this.file = file;
        this.change = change;
    }

    List<Obstacle> check(boolean withLogin) {
        SettingsCheck.Result settings = SettingsCheck.check(file, run.context().providers(), run.clusterId());
        List<Obstacle> found = new ArrayList<>(settings.obstacles());
        // Strimzi itself writes the listener and the login of Kafka's own manager.
        KafkasManagerCheck.partitions(file, run.readLayout()).ifPresent(found::add);
        found.addAll(change.obstacles());
        settings.config().ifPresent(config -> {
            classPath(config).ifPresent(found::add);
            if (withLogin) {
                found.addAll(LoginCheck.check(file, config, this::catalogue));
            } else {
                found.add(file.notTried(
                        "the broker's login was not tested yet",
                        "The migration tests it once the roles exist and any errors are corrected"));
            }
        });
        return found;
    }

    private Optional<Obstacle> classPath(RlmmConfig config) {
        if (change.isPluginInKafkaImage()) {
            return Optional.of(file.notTried(
                    "the plugin should be in the Kafka image, where this command cannot test " + CLASS_PATH + "="
                            + file.get(CLASS_PATH),
                    "If the plugin is not there, Strimzi stops the roll at the first broker"));
        }
        return file.get(CLASS_PATH).isEmpty()
                ? Optional.of(file.wrong(CLASS_PATH + " is not set", "Copy that line from add-to-kafka.yaml"))
                : ClassPathCheck.contents(file, config.provider(), "");
    }

    /**
     * The broker and the command may have different addresses for one catalogue, for example because of a pooler. So we
     * compare the cluster's record, which includes the time of its last change.
     */
    private List<Obstacle> catalogue(CatalogueStore store) {
        if (run.administration().schema().current() == 0) {
            store.administration().schema();
            return List.of(file.notTried(
                    "the broker's login works, but its privileges cannot be tested until the catalogue exists",
                    "The import repeats the test"));
        }
        Optional<ClusterRecord> record = run.administration().cluster(run.clusterId());
        store.verify();
        return store.cluster(run.clusterId()).equals(record)
                ? List.of()
                : List.of(LoginCheck.failure(
                        file,
                        "the broker would use another catalogue (" + store.address() + ") than this command ("
                                + run.store().address() + ")",
                        "Name the same catalogue in both files"));
    }
}
