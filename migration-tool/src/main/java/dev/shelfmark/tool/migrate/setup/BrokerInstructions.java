package dev.shelfmark.tool.migrate.setup;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.tool.support.cli.StoreHandle;
import java.io.PrintWriter;

/** Prints the settings and privileges that brokers need in order to use a catalogue. */
public final class BrokerInstructions {

    /** The class that a broker's file names. */
    public static final String PLUGIN_CLASS = "dev.shelfmark.CatalogueRemoteLogMetadataManager";

    private BrokerInstructions() {}

    /** Prints the privileges that are granted outside the store, and the block for the brokers' file. Needs the schema. */
    public static void print(StoreHandle target, PrintWriter out) {
        StoreAdministration administration = target.schemaAdministration();
        administration.privileges().forEach(out::println);
        String store = target.storeName();
        // These are the directories that the installation guides use.
        String directory = store.equals("jdbc") ? "/opt/shelfmark" : "/opt/shelfmark-" + store;
        out.println();
        out.println("# Add to the file of every broker, and adapt the paths:");
        out.println("remote.log.storage.system.enable=true");
        out.println("remote.log.metadata.manager.class.name=" + PLUGIN_CLASS);
        out.println("remote.log.metadata.manager.class.path=" + directory + "/*");
        out.println(RlmmConfig.BROKER_PREFIX + RlmmConfig.STORE + "=" + store);
        administration
                .brokerSettings()
                .forEach((key, value) ->
                        out.println(RlmmConfig.BROKER_PREFIX + key + "=" + value.replace("\\", "\\\\")));
        out.flush();
    }
}
