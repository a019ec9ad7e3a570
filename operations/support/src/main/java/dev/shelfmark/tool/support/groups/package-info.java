/**
 * Keeps consumer groups from skipping intact records when a command takes offsets of a live topic away. Start with
 * {@link dev.shelfmark.tool.support.groups.GroupGuard}.
 */
@NullMarked
package dev.shelfmark.tool.support.groups;

import org.jspecify.annotations.NullMarked;
