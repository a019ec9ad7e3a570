package dev.shelfmark.dynamodb;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.Enumeration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Loads the store and the AWS SDK from the plugin's jars, and hides any resources outside those jars from them.
 *
 * <p>Kafka's class loader for plugins also lists the resources on the broker's class path. The SDK searches these
 * resources for HTTP clients and interceptors, and would fail if it found those of another plugin's SDK.
 */
final class StoreClassLoader extends URLClassLoader {

    static final String NAME = "shelfmark-dynamodb";

    /** The packages that this loader defines itself. All others, notably the store SPI, are shared with the plugin. */
    private static final List<String> OWN_PACKAGES = List.of("dev.shelfmark.dynamodb.", "software.amazon.awssdk.");

    static {
        registerAsParallelCapable();
    }

    StoreClassLoader(URLClassLoader plugin) {
        super(NAME, plugin.getURLs(), plugin);
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (OWN_PACKAGES.stream().noneMatch(name::startsWith)) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            return loaded != null ? loaded : findClass(name);
        }
    }

    @Override
    public @Nullable URL getResource(String name) {
        return findResource(name);
    }

    @Override
    public Enumeration<URL> getResources(String name) throws IOException {
        return findResources(name);
    }
}
