package dev.shelfmark.jdbc.connection;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.util.Collections;
import java.util.Enumeration;
import java.util.Objects;
import org.postgresql.Driver;

/**
 * The driver without the defaults of {@code org/postgresql/driverconfig.properties}. Such a file on the broker's class
 * path is meant for another plugin, and may name its socket factory or turn TLS off. The driver has no switch for this:
 * it asks the loader of its own class for these files. So this subclass gets a loader that has none.
 */
public final class DriverWithoutDefaults extends Driver {

    /** Only for {@link #create()}. */
    public DriverWithoutDefaults() {}

    static Driver create() {
        Class<?> original = DriverWithoutDefaults.class;
        try (InputStream code = original.getResourceAsStream(original.getSimpleName() + ".class")) {
            Class<?> copy = new WithoutResources(original.getClassLoader())
                    .define(Objects.requireNonNull(code).readAllBytes());
            return (Driver) copy.getConstructor().newInstance();
        } catch (IOException | ReflectiveOperationException e) {
            throw new IllegalStateException("cannot load " + original.getName() + " from the plugin's jar", e);
        }
    }

    private static final class WithoutResources extends ClassLoader {

        WithoutResources(ClassLoader parent) {
            super(parent);
        }

        Class<?> define(byte[] code) {
            return defineClass(null, code, 0, code.length);
        }

        @Override
        public Enumeration<URL> getResources(String name) {
            return Collections.emptyEnumeration();
        }
    }
}
