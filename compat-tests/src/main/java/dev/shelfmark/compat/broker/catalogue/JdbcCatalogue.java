package dev.shelfmark.compat.broker.catalogue;

import dev.shelfmark.compat.harness.WriteFault;
import dev.shelfmark.compat.postgres.PostgresWriteFaults;
import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.servers.LocalPostgres;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreProvider;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * A catalogue on its own PostgreSQL server. The roles {@code owner} (who may create a schema), {@code broker} and
 * {@code auditor} all have the superuser's password.
 */
public final class JdbcCatalogue implements CatalogueServer {

    /** The first database. */
    public static final String DATABASE = "catalogue";

    private final LocalPostgres server;

    private JdbcCatalogue(LocalPostgres server) {
        this.server = server;
        server.createRole("owner", server.password());
        server.createRole("broker", server.password());
        server.createRole("auditor", server.password());
        createDatabase(DATABASE);
    }

    /** Starts a server and creates the schema, without clusters. The server stops when this JVM exits. */
    public static JdbcCatalogue start() {
        return migrated(LocalPostgres.startTemporary());
    }

    /** Like {@link #start}, with {@code fsync} on. */
    public static JdbcCatalogue startDurable() {
        return migrated(LocalPostgres.startDurable());
    }

    private static JdbcCatalogue migrated(LocalPostgres server) {
        JdbcCatalogue catalogue = new JdbcCatalogue(server);
        catalogue.migrate(catalogue.ownerSettings());
        return catalogue;
    }

    /** Starts a server without the schema. It runs until {@link #close}, which also removes the directory. */
    public static JdbcCatalogue startEmpty(Path directory) {
        return new JdbcCatalogue(LocalPostgres.startLasting(directory));
    }

    /** The server, for superuser access. */
    public LocalPostgres server() {
        return server;
    }

    /** Creates another empty database in which {@code owner} may create a schema. */
    public void createDatabase(String name) {
        server.createDatabase(name, "owner");
    }

    @Override
    public StoreProvider provider() {
        return new JdbcStoreProvider();
    }

    @Override
    public String address() {
        return server.url(DATABASE);
    }

    @Override
    public Map<String, String> addEmpty(String database) {
        createDatabase(database);
        migrate(ownerSettings(database));
        return brokerSettings(database);
    }

    @Override
    public Map<String, String> brokerSettings() {
        return brokerSettings(DATABASE);
    }

    /** The plugin's settings for one of the server's databases, with the privileges of a broker. */
    public Map<String, String> brokerSettings(String database) {
        Map<String, String> settings = settings(database, "broker");
        settings.put("cluster.state.poll.ms", "500");
        return settings;
    }

    @Override
    public Map<String, String> ownerSettings() {
        return ownerSettings(DATABASE);
    }

    @Override
    public Map<String, String> auditorSettings() {
        return patient(settings(DATABASE, "auditor"));
    }

    /** The settings of the schema's owner for one of the server's databases. */
    public Map<String, String> ownerSettings(String database) {
        Map<String, String> settings = patient(settings(database, "owner"));
        settings.put("jdbc.grant.broker", "broker");
        settings.put("jdbc.grant.auditor", "auditor");
        return settings;
    }

    /** Adds long timeouts, for a busy machine. */
    private static Map<String, String> patient(Map<String, String> settings) {
        settings.put("jdbc.pool.wait.timeout.ms", "60000");
        settings.put("jdbc.connect.timeout.ms", "60000");
        settings.put("jdbc.login.timeout.ms", "60000");
        return settings;
    }

    private Map<String, String> settings(String database, String role) {
        Map<String, String> settings = new HashMap<>();
        settings.put("store", "jdbc");
        settings.put("jdbc.url", server.url(database));
        settings.put("jdbc.user", role);
        settings.put("jdbc.password", server.password());
        return settings;
    }

    @Override
    public void loseHead(PartitionKey key) {
        String which = "cluster_id = '" + key.clusterId() + "' and topic_id = '" + key.topicId() + "' and partition = "
                + key.partition();
        server.execute(
                DATABASE,
                "delete from shelfmark.epoch_highest_offset where partition_id in"
                        + " (select partition_id from shelfmark.topic_partition where " + which + ");"
                        + " delete from shelfmark.topic_partition where " + which);
    }

    @Override
    public void loseHighestOffset(PartitionKey key, int epoch) {
        server.execute(
                DATABASE,
                "delete from shelfmark.epoch_highest_offset where leader_epoch = " + epoch
                        + " and partition_id in (select partition_id from shelfmark.topic_partition where topic_id = '"
                        + key.topicId() + "' and partition = " + key.partition() + ")");
    }

    /** Returns the means to make the first database work only in part. */
    public PostgresWriteFaults writeFaults() {
        return new PostgresWriteFaults(server, DATABASE, "broker");
    }

    @Override
    public WriteFault.Injection inject(WriteFault fault) {
        return writeFaults().inject(fault);
    }

    @Override
    public void stop() {
        server.stop();
    }

    @Override
    public void resume() {
        server.start();
    }

    @Override
    public void close() {
        server.close();
    }
}
