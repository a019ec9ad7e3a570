package dev.shelfmark.store;

import java.util.Map;

/**
 * What a store is opened with.
 *
 * @param config the validated values of {@link StoreProvider#configDef()}
 * @param retention how long the records of deleted segments and the history are kept
 * @param applicationName names the client in the database's own lists of connections, for example
 *     {@code shelfmark-broker-3}
 * @param listener is notified of every request
 */
public record StoreContext(
        Map<String, Object> config, Retention retention, String applicationName, StoreListener listener) {

    /** How the {@link #applicationName} of a broker begins. Some advice fits brokers only. */
    public static final String BROKER = "shelfmark-broker-";

    /** Shows only the names of the settings, because values may be secrets. */
    @Override
    public String toString() {
        return "StoreContext[" + applicationName + ", settings " + config.keySet() + "]";
    }
}
