/**
 * What commands need to know about a cluster: its record, what its brokers report, and whether its tiered storage may
 * resume.
 */
@NullMarked
package dev.shelfmark.tool.support.cluster;

import org.jspecify.annotations.NullMarked;
