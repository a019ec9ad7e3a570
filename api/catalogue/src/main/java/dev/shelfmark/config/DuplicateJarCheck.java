package dev.shelfmark.config;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URL;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigException;

/**
 * Refuses a class path with two builds of the plugin, as happens when a release is unpacked over an older one. The
 * order of the files in the directory would then decide which classes run, and the old build may not understand what
 * the new one has written.
 */
public final class DuplicateJarCheck {

    private static final String MARKER = "dev/shelfmark/CatalogueRemoteLogMetadataManager.class";

    private DuplicateJarCheck() {}

    /** Throws a {@link ConfigException} if a class loader finds more than one build. */
    public static void require(ClassLoader loader) {
        SortedSet<String> places = new TreeSet<>();
        try {
            for (URL found : Collections.list(loader.getResources(MARKER))) {
                places.add(found.toString().replace("!/" + MARKER, "").replace("/" + MARKER, ""));
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the class path", e);
        }
        if (places.size() > 1) {
            throw new ConfigException("the class path has " + places.size() + " builds of Shelfmark: "
                    + String.join(", ", places) + "; empty the plugin's directory and unpack one release into it");
        }
    }
}
