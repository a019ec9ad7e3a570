package dev.shelfmark.tool.migrate.brokerfile;

import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.storage.reader.DirectoryPlugin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Collectors;

/** The files of broker 1, correctly prepared for the store in memory and a metadata topic with three partitions. */
public final class BrokerMachine {

    public static final String LISTENER = "remote.log.metadata.manager.listener.name";
    public static final String PARTITIONS = "rlmm.config.remote.log.metadata.topic.num.partitions";

    /** The manager's class comes first. */
    public final Map<String, String> settings = new LinkedHashMap<>();

    public final Path logs;
    public final Path bucket;

    /** What stands before the first setting. */
    public String beginning = "";

    private final Path directory;

    public BrokerMachine(Path parent, Shell shell) throws IOException {
        directory = Files.createTempDirectory(parent.toRealPath(), "machine");
        logs = Files.createDirectory(directory.resolve("logs"));
        bucket = Files.createDirectory(directory.resolve("bucket"));
        Files.writeString(logs.resolve("meta.properties"), "node.id=1\ncluster.id=" + Shell.CLUSTER);
        settings.put(BrokerInstructions.CLASS_NAME, BrokerInstructions.PLUGIN_CLASS);
        settings.put(
                BrokerInstructions.CLASS_PATH, plugin(shell.provider.getClass().getName()));
        settings.put(BrokerInstructions.TIERING, "true");
        settings.put(BrokerInstructions.READ_QUEUE, "2000");
        settings.put("node.id", "1");
        settings.put("log.dirs", logs.toString());
        settings.put(LISTENER, "INTERNAL");
        settings.put(PARTITIONS, "3");
        settings.put("rlmm.config.store", "memory");
        settings.put("rlmm.config.memory.url", "here");
        settings.put("remote.log.storage.manager.class.name", DirectoryPlugin.class.getName());
        settings.put("rsm.config.directory", bucket.toString());
    }

    /** Unpacks the plugin for a store, and returns its class path. */
    public String plugin(String provider) throws IOException {
        return jar("plugin.jar", BrokerInstructions.PLUGIN_CLASS, provider).getParent() + "/*";
    }

    /** Writes a jar with empty classes into a new directory. */
    public Path jar(String name, String... classes) throws IOException {
        Path jar = Files.createTempDirectory(directory, "libs").resolve(name);
        try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar))) {
            for (String each : classes) {
                out.putNextEntry(new JarEntry(each.replace('.', '/') + ".class"));
            }
        }
        return jar;
    }

    /** Writes {@code server.properties}. */
    public Path file() throws IOException {
        return Files.writeString(
                directory.resolve("server.properties"),
                settings.entrySet().stream().map(Object::toString).collect(Collectors.joining("\n", beginning, "\n")));
    }
}
