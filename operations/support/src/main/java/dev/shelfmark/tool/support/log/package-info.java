/** The model of a partition's log that all commands share: which segments belong to it, and what retention deletes. */
@NullMarked
package dev.shelfmark.tool.support.log;

import org.jspecify.annotations.NullMarked;
