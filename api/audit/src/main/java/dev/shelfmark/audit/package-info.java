/**
 * A read-only API for audit tools. It tells you which topics, partitions and segments are in Shelfmark's catalogue, and
 * how they have changed. It gives the same answers as the commands {@code shelfmark topics}, {@code segments} and
 * {@code history}, which use it.
 *
 * <p>Start with {@link dev.shelfmark.audit.Catalogue}, and say what you want to see with a
 * {@link dev.shelfmark.audit.Filter}. The other types are immutable values, and follow these conventions:
 *
 * <ul>
 *   <li>Nothing is null. A value that may be unknown is an {@code Optional}.
 *   <li>The ids of clusters, topics and segments are strings, in the form in which Kafka's tools print them.
 *   <li>Offset ranges include both ends, and sizes are in bytes.
 *   <li>A later release may add components to the records, and constants to the enums.
 * </ul>
 */
@NullMarked
package dev.shelfmark.audit;

import org.jspecify.annotations.NullMarked;
