/**
 * The part of the store SPI that brokers do not use: the schema and cluster records, bulk loading, and listings for
 * audits and exports.
 *
 * <p>The {@code shelfmark} command calls it. Each store implements it beside
 * {@link dev.shelfmark.store.CatalogueStore}.
 */
@NullMarked
package dev.shelfmark.store.admin;

import org.jspecify.annotations.NullMarked;
