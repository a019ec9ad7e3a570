package dev.shelfmark.kafkasuite;

import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import java.util.Map;

/** A PostgreSQL server for this run. */
final class PostgresStore implements SuiteStore {

    private final JdbcCatalogue catalogue = JdbcCatalogue.start();

    @Override
    public Map<String, ?> register(String clusterId) {
        catalogue.register(clusterId);
        return catalogue.brokerSettings(JdbcCatalogue.DATABASE);
    }

    @Override
    public void close() {
        catalogue.close();
    }
}
