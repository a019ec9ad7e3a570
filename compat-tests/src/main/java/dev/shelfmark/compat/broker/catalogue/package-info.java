/** The catalogue for tests with real brokers: its database, the plugin directory and the broker settings. */
@NullMarked
package dev.shelfmark.compat.broker.catalogue;

import org.jspecify.annotations.NullMarked;
