/** {@code backup-settings}: saves what would be lost together with the disks of a Kafka cluster. */
@NullMarked
package dev.shelfmark.tool.backup;

import org.jspecify.annotations.NullMarked;
