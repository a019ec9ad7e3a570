package dev.shelfmark.tool.migrate.brokerfile;

import static dev.shelfmark.tool.migrate.shared.BrokerInstructions.TIERING;
import static dev.shelfmark.tool.support.kafka.MetadataTopic.PARTITIONS_SETTING;

import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.strimzi.ManifestChange;
import dev.shelfmark.tool.support.console.EscapingWriter;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Tests a file of {@code migrate --broker-config}. The command has the owner's login and may run as root, whereas
 * Kafka's user can often change a broker's file. So we test only the settings, and open nothing that the file names.
 */
public final class BrokerFileCheck {

    private BrokerFileCheck() {}

    /**
     * Returns every obstacle in a file.
     *
     * @param withLogin whether to test the login in Strimzi's resource. This requires that the command's own login works
     */
    public static List<Obstacle> check(Migration run, BrokerFile file, boolean withLogin) {
        ManifestChange change = file.change();
        if (change != null) {
            return new ResourceCheck(run, file, change).check(withLogin);
        }
        Optional<Obstacle> mark = SettingsCheck.byteOrderMark(file);
        if (mark.isPresent()) {
            return List.of(mark.get());
        }
        if (file.hidesAnyOf(kafkasSettings(file))) {
            return List.of(leftToKafkasUser(file, "the settings have placeholders, so nothing was tested"));
        }
        List<Obstacle> found =
                new ArrayList<>(SettingsCheck.check(file, run.context().providers(), run.clusterId())
                        .obstacles());
        KafkasManagerCheck.address(file).ifPresent(found::add);
        found.addAll(KafkasManagerCheck.compare(file, run.kafka(), run.readLayout()));
        found.add(leftToKafkasUser(file, "only Kafka's user can test the plugin's jars, the login and the bucket"));
        return found;
    }

    /** Returns the values of Kafka's own settings on which the checks rely. */
    private static List<String> kafkasSettings(BrokerFile file) {
        return file.settings().entrySet().stream()
                .filter(setting -> setting.getKey().startsWith("remote.log.metadata.manager.")
                        || setting.getKey().equals(TIERING)
                        || setting.getKey().endsWith(PARTITIONS_SETTING))
                .map(Map.Entry::getValue)
                .toList();
    }

    private static Obstacle leftToKafkasUser(BrokerFile file, String problem) {
        // The name of a pipe would mean nothing to the next command.
        String path = Files.isRegularFile(file.path())
                ? file.path().toAbsolutePath().toString()
                : BrokerInstructions.USUAL_FILE;
        String step = "Before you restart a broker, run this on its machine:\n"
                + EscapingWriter.oneLine(BrokerInstructions.check(path));
        return Obstacle.error(Obstacle.Kind.NOT_TRIED, file + ": " + problem, List.of(step))
                .asWarning();
    }
}
