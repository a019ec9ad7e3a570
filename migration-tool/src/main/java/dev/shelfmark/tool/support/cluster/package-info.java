/** What commands must know of a cluster: its record, what its brokers report, and whether it may be opened. */
@NullMarked
package dev.shelfmark.tool.support.cluster;

import org.jspecify.annotations.NullMarked;
