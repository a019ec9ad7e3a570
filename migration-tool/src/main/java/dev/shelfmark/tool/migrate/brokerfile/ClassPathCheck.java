package dev.shelfmark.tool.migrate.brokerfile;

import static dev.shelfmark.tool.migrate.shared.BrokerInstructions.CLASS_PATH;

import dev.shelfmark.config.DuplicateJarCheck;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.nio.file.AccessMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.utils.internals.ChildFirstClassLoader;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.jspecify.annotations.Nullable;

/**
 * Tests the class path from which a broker loads the plugin, with Kafka's own class loader. That loader prefers the
 * class path to the broker's classes, so a second copy of Kafka's interfaces there stops the broker.
 */
public final class ClassPathCheck {

    private ClassPathCheck() {}

    /** Opens the jars, and so needs the broker's own access. */
    public static Optional<Obstacle> contents(BrokerFile file, StoreProvider store, String ownClassPath) {
        boolean isSet = !file.get(CLASS_PATH).isEmpty();
        String classPath = isSet ? file.get(CLASS_PATH) : ownClassPath;
        try (ChildFirstClassLoader loader =
                new ChildFirstClassLoader(classPath, ClassLoader.getPlatformClassLoader())) {
            if (isSet) {
                return unreadable(file, loader).or(() -> wrongClasses(file, loader, store));
            }
            return hasPlugin(loader, store)
                    ? Optional.empty()
                    : Optional.of(file.wrong(
                            CLASS_PATH + " is not set",
                            "Set it to the plugin's directory, followed by /*. If the plugin's single jar is on the"
                                    + " broker's own class path instead, name that jar in the variable CLASSPATH"));
        } catch (IOException e) {
            throw CommandException.usage("cannot read " + classPath + ": " + FileErrors.reason(e), e);
        }
    }

    /** The class loader skips whatever it cannot open, and the broker would only report a missing class. */
    private static Optional<Obstacle> unreadable(BrokerFile file, ChildFirstClassLoader loader) {
        Stream<Path> entries = Stream.of(file.get(CLASS_PATH).split(File.pathSeparator, -1))
                .map(entry -> Path.of(entry.trim().replaceFirst("\\*$", "")))
                .filter(entry -> !entry.toString().isEmpty() && !Files.notExists(entry));
        for (Path path : Stream.concat(entries, jars(loader).stream()).toList()) {
            try {
                path.getFileSystem().provider().checkAccess(path, AccessMode.READ);
                if (!Files.isDirectory(path)) {
                    new JarFile(path.toFile()).close();
                }
            } catch (IOException e) {
                return Optional.of(file.wrong(
                        "the broker cannot load " + path + ": " + FileErrors.reason(e),
                        "Unpack the plugin again, and make it readable for everybody (chmod -R a+rX)"));
            }
        }
        return Optional.empty();
    }

    private static Optional<Obstacle> wrongClasses(BrokerFile file, ChildFirstClassLoader loader, StoreProvider store) {
        try {
            DuplicateJarCheck.require(loader);
        } catch (ConfigException e) {
            return Optional.of(SettingsCheck.rejected(file, e));
        }
        if (!hasPlugin(loader, store)) {
            return Optional.of(file.wrong(
                    CLASS_PATH + "=" + file.get(CLASS_PATH) + " does not contain the plugin for the store "
                            + store.name(),
                    "Unpack that plugin, and set the class path to its directory, followed by /*"));
        }
        return Stream.of(RemoteLogMetadataManager.class, TopicIdPartition.class)
                .map(type -> find(loader, type.getName()))
                .filter(Objects::nonNull)
                .findFirst()
                .map(found -> found.getPath().replaceAll("^file:|!/.*", ""))
                .map(jar -> file.wrong(
                        CLASS_PATH + " includes Kafka's own classes in " + jar
                                + ", so the broker would stop with a ClassCastException",
                        "Give the plugin a directory of its own, and name only that directory"));
    }

    private static boolean hasPlugin(ChildFirstClassLoader loader, StoreProvider store) {
        return find(loader, BrokerInstructions.PLUGIN_CLASS) != null
                && find(loader, store.getClass().getName()) != null;
    }

    private static @Nullable URL find(ChildFirstClassLoader loader, String className) {
        return loader.findResource(className.replace('.', '/') + ".class");
    }

    private static List<Path> jars(ChildFirstClassLoader loader) {
        return Stream.of(loader.getURLs())
                .map(jar -> Path.of(URI.create(jar.toString())))
                .sorted()
                .toList();
    }
}
