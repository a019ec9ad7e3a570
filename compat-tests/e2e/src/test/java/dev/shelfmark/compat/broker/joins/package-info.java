/** Replicas that start from the remote tier, and those whose leader epochs begin too late. */
package dev.shelfmark.compat.broker.joins;
