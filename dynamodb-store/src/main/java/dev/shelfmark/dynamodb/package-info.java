/**
 * The store that keeps the catalogue in one DynamoDB table, with an item for each record. A partition's summary serialises
 * its writers.
 *
 * <p>Brokers use it through {@link dev.shelfmark.store.CatalogueStore}, the {@code shelfmark} command also through
 * {@link dev.shelfmark.store.admin.StoreAdministration}; {@link dev.shelfmark.dynamodb.DynamoDbStoreProvider} creates
 * both. {@code ItemKeys} lists the items.
 */
@NullMarked
package dev.shelfmark.dynamodb;

import org.jspecify.annotations.NullMarked;
