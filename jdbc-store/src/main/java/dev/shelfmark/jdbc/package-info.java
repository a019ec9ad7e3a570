/**
 * The store that keeps the catalogue in PostgreSQL.
 *
 * <p>Brokers use it through {@link dev.shelfmark.store.CatalogueStore}, and the {@code shelfmark} command also uses
 * {@link dev.shelfmark.store.admin.StoreAdministration}; {@link dev.shelfmark.jdbc.JdbcStoreProvider} creates both. It
 * runs SQL through Jdbi, HikariCP and pgjdbc. Migrations use Flyway, which is not in a broker's plugin directory.
 */
@NullMarked
package dev.shelfmark.jdbc;

import org.jspecify.annotations.NullMarked;
