/** What the catalogue, the brokers and the bucket say about a partition, gathered in a {@code PartitionSnapshot}. */
@NullMarked
package dev.shelfmark.tool.check.snapshot;

import org.jspecify.annotations.NullMarked;
