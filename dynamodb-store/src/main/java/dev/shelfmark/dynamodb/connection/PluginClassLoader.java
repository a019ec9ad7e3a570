package dev.shelfmark.dynamodb.connection;

import java.util.function.Supplier;

/**
 * Sets the plugin's class loader on the thread during a call. The SDK finds some of its parts, such as the one for web
 * identities, through the thread's class loader. On a broker that may be Kafka's, which has no SDK.
 */
final class PluginClassLoader {

    private PluginClassLoader() {}

    static <T> T call(Supplier<T> call) {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(PluginClassLoader.class.getClassLoader());
        try {
            return call.get();
        } finally {
            thread.setContextClassLoader(before);
        }
    }
}
