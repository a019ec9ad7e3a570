package dev.shelfmark.tool.storage.reader;

import java.io.IOException;
import java.net.URL;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A class loader that hides the command's cloud storage SDKs from a storage plugin. Brokers do not have these SDKs, so
 * a plugin brings its own copies. Those copies search the whole class path for services, and fail if they find one that
 * belongs to the command's copy.
 */
final class WithoutCloudClients extends ClassLoader {

    private static final List<String> HIDDEN = List.of(
            "software.amazon.",
            "com.azure.",
            "com.microsoft.",
            "com.google.",
            "io.grpc.",
            "io.opencensus.",
            "org.apache.hc.",
            "org.apache.http.",
            "reactor.");

    WithoutCloudClients(ClassLoader parent) {
        super(parent);
    }

    private static boolean isHidden(String classOrResource) {
        String name = classOrResource.replace("META-INF/services/", "").replace('/', '.');
        return HIDDEN.stream().anyMatch(name::startsWith);
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (isHidden(name)) {
            throw new ClassNotFoundException(name);
        }
        return super.loadClass(name, resolve);
    }

    @Override
    public @Nullable URL getResource(String name) {
        return isHidden(name) ? null : super.getResource(name);
    }

    @Override
    public Enumeration<URL> getResources(String name) throws IOException {
        return isHidden(name) ? Collections.emptyEnumeration() : super.getResources(name);
    }
}
