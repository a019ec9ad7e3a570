package dev.shelfmark.tool.checkbroker;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.tool.migrate.brokerfile.BrokerFile;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.support.cli.ConfigFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Looks at the directories in which a broker writes. */
final class Directories {

    private Directories() {}

    /**
     * Returns an error if this user cannot be the one who runs the broker. One log directory is enough, because a
     * broker starts even if the disks of the others have failed.
     */
    static Optional<Obstacle> wrongUser(BrokerFile file, String user) {
        return file.logDirectories().stream().anyMatch(Directories::isWritable)
                ? Optional.empty()
                : Optional.of(file.wrong(
                        "the user " + user + " cannot write to the log directory "
                                + file.logDirectories().get(0) + ", so nothing was tested",
                        "Run this command on the broker's machine, as the user who runs Kafka"));
    }

    /** Returns the id of the cluster for which the log directories were formatted. */
    static Optional<String> clusterId(BrokerFile file) {
        return file.logDirectories().stream()
                .map(logs -> logs.resolve("meta.properties"))
                .filter(Files::exists)
                .map(meta -> ConfigFile.properties(meta).getProperty("cluster.id"))
                .filter(Objects::nonNull)
                .findFirst();
    }

    static Optional<Obstacle> unwritableState(BrokerFile file, RlmmConfig config) {
        return isWritable(config.stateDirectory())
                ? Optional.empty()
                : Optional.of(file.wrong(
                        "the broker cannot write its journal to " + config.stateDirectory(),
                        "Give that directory to Kafka's user, or name another in " + RlmmConfig.BROKER_PREFIX
                                + RlmmConfig.STATE_DIRECTORY));
    }

    /** The broker creates a missing directory, so the nearest one that exists decides. */
    private static boolean isWritable(Path directory) {
        return Stream.iterate(directory.toAbsolutePath(), Objects::nonNull, Path::getParent)
                .filter(Files::exists)
                .findFirst()
                .filter(nearest -> Files.isDirectory(nearest) && Files.isWritable(nearest))
                .isPresent();
    }
}
