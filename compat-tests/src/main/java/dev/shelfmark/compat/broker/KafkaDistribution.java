package dev.shelfmark.compat.broker;

import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;

/**
 * The jars of a Kafka release, as the build downloads them.
 *
 * @param directory {@code kafka-<version>}, with {@code libs} in it
 */
public record KafkaDistribution(Path directory) {

    /** The system property that overrides the directory. */
    public static final String DIRECTORY_PROPERTY = "shelfmark.kafka.directory";

    private static final String PREFIX = "kafka-";

    public KafkaDistribution {
        if (!Files.isDirectory(directory.resolve("libs"))) {
            throw new IllegalStateException("no Kafka in " + directory + ": it has no directory 'libs'");
        }
    }

    /** Returns the release that {@link #DIRECTORY_PROPERTY} names, or else the newest one in the build. */
    public static KafkaDistribution locate() {
        String named = System.getProperty(DIRECTORY_PROPERTY);
        return new KafkaDistribution(named != null ? Path.of(named) : built("compat-tests/kafka-broker", PREFIX));
    }

    /** Kafka's version, such as 4.4.0. */
    public String version() {
        return directory.getFileName().toString().substring(PREFIX.length());
    }

    /** For {@code java -cp}. */
    public String classPath() {
        return directory.resolve("libs") + "/*";
    }

    /** The directory or jar with this module's classes. */
    public static Path ownClasses() {
        try {
            return Path.of(KafkaDistribution.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
        } catch (URISyntaxException e) {
            throw new IllegalStateException("cannot locate this module's classes", e);
        }
    }

    /** Returns the newest directory with this prefix that a module's build has produced. */
    public static Path built(String module, String prefix) {
        Path target = module().toAbsolutePath().resolveSibling(module).resolve("target");
        return FileTrees.names(target).stream()
                .filter(name -> name.startsWith(prefix))
                .map(target::resolve)
                .filter(Files::isDirectory)
                .max(Comparator.naturalOrder())
                .orElseThrow(() -> new IllegalStateException("no " + prefix + "* in " + target
                        + "; build it with: mvn -pl " + module + " -am -DskipTests package"));
    }

    /** {@code compat-tests}: two levels above {@code target/classes} or {@code target/x.jar}. */
    public static Path module() {
        return ownClasses().resolve("../..").normalize();
    }
}
