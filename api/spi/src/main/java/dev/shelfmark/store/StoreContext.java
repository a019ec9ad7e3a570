package dev.shelfmark.store;

import java.util.Map;

/**
 * The settings and callbacks that a store receives when it is opened.
 *
 * @param config the validated values of {@link StoreProvider#configDef()}
 * @param retention how long the records of deleted segments and the history are kept
 * @param role who opens the store
 * @param applicationName the client's name in the database's own list of connections, for example
 *     {@code shelfmark-broker-3}
 * @param listener notified of every request
 */
public record StoreContext(
        Map<String, Object> config, Retention retention, Role role, String applicationName, StoreListener listener) {

    /** Who opens a store. The role decides the time limits, and the advice in error messages. */
    public enum Role {
        /** A broker. Kafka retries a failed call. */
        BROKER,
        /** The {@code shelfmark} command, or any other client that does not retry a failed call. */
        COMMAND,
        /**
         * Like {@link #COMMAND}, but for a client that only reports what it reads, and changes neither the store nor
         * the tiered data as a result.
         */
        READER
    }

    /** Creates a context for a {@link Role#COMMAND}. */
    public StoreContext(
            Map<String, Object> config, Retention retention, String applicationName, StoreListener listener) {
        this(config, retention, Role.COMMAND, applicationName, listener);
    }

    /** Shows only the names of the settings, because values may be secrets. */
    @Override
    public String toString() {
        return "StoreContext[" + applicationName + ", settings " + config.keySet() + "]";
    }
}
