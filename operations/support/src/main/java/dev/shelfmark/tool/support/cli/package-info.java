/** What commands share: their environment, the options that name a store and a Kafka cluster, and their base class. */
@NullMarked
package dev.shelfmark.tool.support.cli;

import org.jspecify.annotations.NullMarked;
