/** The table: its creation, layout and settings, and the permissions that each role needs. */
@NullMarked
package dev.shelfmark.dynamodb.schema;

import org.jspecify.annotations.NullMarked;
