package dev.shelfmark.jdbc.connection;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.util.Collections;
import java.util.Enumeration;
import java.util.Objects;
import org.postgresql.Driver;

/**
 * A PostgreSQL driver that ignores {@code org/postgresql/driverconfig.properties}. If such a file is on the broker's
 * class path, it is meant for another plugin, and might set that plugin's socket factory or turn TLS off.
 *
 * <p>pgjdbc has no option to skip these files, but it looks for them with the class loader of the driver's class. We
 * therefore load this subclass with a class loader that finds no resources.
 */
public final class DriverWithoutDefaults extends Driver {

    /** Public only because {@link #create()} calls it by reflection. */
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
