package dev.shelfmark.store;

import java.io.IOException;
import java.net.URL;
import java.util.Collections;
import java.util.Enumeration;
import java.util.function.Supplier;

/**
 * Calls a library that finds some of its parts through the thread's context class loader, as the AWS SDK does. On a
 * broker, that loader may be Kafka's, which cannot see the library, and which may offer another plugin's XML parser.
 * For the duration of a call, we therefore install a loader that provides the plugin's classes and the JDK's XML
 * parser. Thread-safe.
 */
public final class LibraryCalls {

    private final ClassLoader loader;

    /** Uses the given class's loader, which must be able to see the library. */
    public LibraryCalls(Class<?> caller) {
        this.loader = new WithoutXmlParsers(caller.getClassLoader());
    }

    /** Makes a call on this thread, and restores the thread's class loader afterwards. */
    public <T> T call(Supplier<T> call) {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(loader);
        try {
            return call.get();
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    /** Hides all registered XML parsers, so that the factories in {@code javax.xml} fall back on the JDK's own. */
    private static final class WithoutXmlParsers extends ClassLoader {

        WithoutXmlParsers(ClassLoader parent) {
            super(parent);
        }

        @Override
        public Enumeration<URL> getResources(String name) throws IOException {
            return name.startsWith("META-INF/services/javax.xml.")
                    ? Collections.emptyEnumeration()
                    : super.getResources(name);
        }
    }
}
