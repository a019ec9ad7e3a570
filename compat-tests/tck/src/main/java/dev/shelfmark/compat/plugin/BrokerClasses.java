package dev.shelfmark.compat.plugin;

/** Has Java, Kafka and the logger, which is all that a broker provides to a plugin. */
public final class BrokerClasses extends ClassLoader {

    public BrokerClasses() {
        super("broker", ClassLoader.getPlatformClassLoader());
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        if (name.startsWith("org.apache.kafka.") || name.startsWith("org.slf4j.")) {
            return BrokerClasses.class.getClassLoader().loadClass(name);
        }
        throw new ClassNotFoundException(name);
    }
}
