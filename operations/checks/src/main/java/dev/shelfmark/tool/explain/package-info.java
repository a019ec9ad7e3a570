/** {@code explain}: tells in sentences whether a topic is tiered, where its data is, and what retention deletes. */
@NullMarked
package dev.shelfmark.tool.explain;

import org.jspecify.annotations.NullMarked;
