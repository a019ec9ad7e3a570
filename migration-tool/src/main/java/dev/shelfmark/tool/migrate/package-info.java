/**
 * {@code migrate}: moves a cluster from Kafka's metadata topic to the catalogue. The subpackages are its steps, most
 * of which {@code rollback} and {@code assess} use too.
 */
@NullMarked
package dev.shelfmark.tool.migrate;

import org.jspecify.annotations.NullMarked;
