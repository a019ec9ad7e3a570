/**
 * What the store says about a cluster and its brokers, and what is wrong with them. A {@link
 * dev.shelfmark.audit.status.ClusterStatus} is read once, and its problems are the same for the commands and for the
 * warnings of the audit API. This package is internal.
 */
@NullMarked
package dev.shelfmark.audit.status;

import org.jspecify.annotations.NullMarked;
