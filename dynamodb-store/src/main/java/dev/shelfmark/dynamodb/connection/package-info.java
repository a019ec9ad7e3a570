/**
 * Access to DynamoDB: settings, credentials, clients, retries, and the one place where a failure of the SDK becomes a
 * {@link dev.shelfmark.store.StoreException}.
 */
@NullMarked
package dev.shelfmark.dynamodb.connection;

import org.jspecify.annotations.NullMarked;
