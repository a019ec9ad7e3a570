package dev.shelfmark.tool.migrate.shared;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.tool.support.cli.StoreHandle;
import dev.shelfmark.tool.support.console.Shell;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.io.PrintWriter;
import java.util.Set;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;

/** Prints the settings and privileges that brokers need in order to use a catalogue. */
public final class BrokerInstructions {

    /** The plugin's class name, as it appears in a broker's configuration file. */
    public static final String PLUGIN_CLASS = "dev.shelfmark.CatalogueRemoteLogMetadataManager";

    /** The broker setting that selects the remote log metadata manager. */
    public static final String CLASS_NAME = "remote.log.metadata.manager.class.name";

    public static final String CLASS_PATH = "remote.log.metadata.manager.class.path";

    /** The broker setting that enables tiered storage. */
    public static final String TIERING = "remote.log.storage.system.enable";

    /**
     * The length of Kafka's queue of remote reads. A refused read holds one of the ten readers for 100 ms, so a few
     * waiting consumers overflow the default of 100, and some clients stop for good at the error that they then get.
     */
    public static final String READ_QUEUE = "remote.log.reader.max.pending.tasks";

    /** The shortest {@link #READ_QUEUE} that we advise. */
    public static final int READ_QUEUE_LENGTH = 2_000;

    /** Stands for a broker's file whose path is unknown. */
    public static final String USUAL_FILE = "/etc/kafka/server.properties";

    private BrokerInstructions() {}

    /** Returns the command that tests a broker. The user is always {@code kafka}, as in the guides. */
    public static String check(String file) {
        return "sudo -u kafka shelfmark check-broker " + Shell.quote(file);
    }

    /** Whether the settings of a running broker name the plugin. */
    public static boolean runsPlugin(Config settings) {
        ConfigEntry manager = settings.get(CLASS_NAME);
        return manager != null && isPlugin(String.valueOf(manager.value()));
    }

    /** Whether a value of {@link #CLASS_NAME} names the plugin. */
    public static boolean isPlugin(String className) {
        return className.equals(PLUGIN_CLASS)
                || className.equals("dev.shelfmark.MonitorableCatalogueRemoteLogMetadataManager");
    }

    /**
     * Whether every broker is known to run the plugin already, in which case the instructions would only confuse the
     * operator.
     */
    public static boolean areFollowedBy(Brokers kafka) {
        Set<Integer> brokers = kafka.registeredBrokers().keySet();
        long withPlugin = kafka.brokerSettings(brokers).values().stream()
                .filter(BrokerInstructions::runsPlugin)
                .count();
        return withPlugin > 0 && withPlugin == brokers.size();
    }

    /**
     * Prints any privileges that must be granted outside the store, and the settings to add to each broker's
     * configuration file. The schema must already exist.
     */
    public static void print(StoreHandle target, PrintWriter out) {
        StoreAdministration administration = target.schemaAdministration();
        administration.privileges().forEach(out::println);
        String store = target.storeName();
        // These are the directories that the installation guides use.
        String directory = store.equals("jdbc") ? "/opt/shelfmark" : "/opt/shelfmark-" + store;
        out.println();
        out.println("# Add to the file of every broker, and adapt the paths:");
        out.println(TIERING + "=true");
        out.println(CLASS_NAME + "=" + PLUGIN_CLASS);
        out.println("remote.log.metadata.manager.class.path=" + directory + "/*");
        out.println(RlmmConfig.BROKER_PREFIX + RlmmConfig.STORE + "=" + store);
        administration
                .brokerSettings()
                .forEach((key, value) ->
                        out.println(RlmmConfig.BROKER_PREFIX + key + "=" + value.replace("\\", "\\\\")));
        out.println("# Room for consumers that wait for the database. Keep your own value if it is higher:");
        out.println(READ_QUEUE + "=" + READ_QUEUE_LENGTH);
        out.println("# Then test each broker on its machine, before you restart it:");
        out.println("#   " + check(USUAL_FILE));
        out.flush();
    }
}
