/** {@code --strimzi}: {@code KafkaResource} reads what is running, and {@code ManifestChange} tests the file that will replace it. */
@NullMarked
package dev.shelfmark.tool.migrate.strimzi;

import org.jspecify.annotations.NullMarked;
