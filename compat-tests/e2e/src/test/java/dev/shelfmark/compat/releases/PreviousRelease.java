package dev.shelfmark.compat.releases;

import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.plugin.BrokerClasses;
import dev.shelfmark.servers.ChildProcess;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;

/** The plugin and the command of the previous release. They are built from the repository's history once, and kept in {@code target}. */
public final class PreviousRelease {

    static final String VERSION = "0.12.0";

    private static final String COMMIT = "2df89c1cf1090632899afca0a917d60de2e5abcb";
    private static final Path SOURCES = Path.of("target/releases", VERSION).toAbsolutePath();
    private static final Duration BUILD_LIMIT = Duration.ofMinutes(15);

    private PreviousRelease() {}

    /** Returns a class loader that has the release's jars for a store, and shares only a broker's classes with the test. */
    static URLClassLoader load(String store) throws IOException {
        Path directory = pluginDirectory(store);
        List<URL> jars = new ArrayList<>();
        for (String name : FileTrees.names(directory)) {
            jars.add(directory.resolve(name).toUri().toURL());
        }
        return new URLClassLoader(jars.toArray(URL[]::new), new BrokerClasses());
    }

    /** Returns the directory of the release's jars for a store. */
    public static Path pluginDirectory(String store) throws IOException {
        build();
        return SOURCES.resolve(store + "-store/target/shelfmark-" + store + "-" + VERSION);
    }

    /** Returns a catalogue in the release's format, with one more cluster. */
    static CatalogueServer catalogue(String store, String clusterId, Path scratch) throws Exception {
        Path recording = Releases.newest(store);
        CatalogueServer catalogue = UpgradeTest.emptyServer(recording, scratch);
        Dumps.load(recording, catalogue);
        // The recording has no privileges.
        upgradeSchema(catalogue.ownerSettings(), scratch);
        catalogue.register(clusterId);
        return catalogue;
    }

    /** Runs the release's {@code shelfmark upgrade-schema}, and fails unless it succeeds. */
    static void upgradeSchema(Map<String, String> settings, Path scratch) throws IOException {
        build();
        Path config = scratch.resolve("previous.properties");
        FileTrees.writeProperties(config, settings);
        Path launcher = SOURCES.resolve("cli/target/shelfmark-" + VERSION + "/bin/shelfmark");
        ChildProcess.run(
                scratch.resolve("previous.out"),
                List.of(launcher.toString(), "upgrade-schema", "--config", config.toString()));
    }

    /** Creates a plugin that is not configured yet. */
    static RemoteLogMetadataManager plugin(ClassLoader release) throws ReflectiveOperationException {
        return release.loadClass("dev.shelfmark.CatalogueRemoteLogMetadataManager")
                .asSubclass(RemoteLogMetadataManager.class)
                .getConstructor()
                .newInstance();
    }

    private static synchronized void build() throws IOException {
        Path built = SOURCES.resolve("built");
        if (Files.exists(built)) {
            return;
        }
        Files.createDirectories(SOURCES);
        String archive = SOURCES.resolve("sources.tar").toString();
        run(
                "the history lacks commit " + COMMIT + "; in a shallow clone, run 'git fetch --unshallow'",
                "git",
                "-C",
                Checkout.root().toString(),
                "archive",
                "--output",
                archive,
                COMMIT);
        run("its sources cannot be unpacked", "tar", "-xf", archive);
        run("Maven has failed", "mvn", "-B", "-pl", "cli", "-am", "-Dmaven.test.skip=true", "package");
        Files.writeString(built, COMMIT);
    }

    private static void run(String ifItFails, String... command) {
        Path log = SOURCES.resolve(command[0] + ".log");
        ChildProcess process =
                new ChildProcess(command[0], new ProcessBuilder(command).directory(SOURCES.toFile()), log);
        if (process.awaitExit(BUILD_LIMIT) != 0) {
            throw new IllegalStateException("cannot build release " + VERSION + ": " + ifItFails + "; see " + log);
        }
    }
}
