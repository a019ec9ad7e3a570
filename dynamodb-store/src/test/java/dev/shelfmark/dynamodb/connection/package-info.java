/** How failed requests are classified. */
@NullMarked
package dev.shelfmark.dynamodb.connection;

import org.jspecify.annotations.NullMarked;
