/**
 * The store that keeps the catalogue in one DynamoDB table, with an item for each record. Every commit is conditional
 * on the partition summary, which serialises the writers of a partition.
 *
 * <p>Brokers use it through {@link dev.shelfmark.store.CatalogueStore}, and the {@code shelfmark} command also uses
 * {@link dev.shelfmark.store.admin.StoreAdministration}; {@link dev.shelfmark.dynamodb.DynamoDbStoreProvider} creates
 * both. {@code ItemKeys} lists the items.
 */
@NullMarked
package dev.shelfmark.dynamodb;

import org.jspecify.annotations.NullMarked;
