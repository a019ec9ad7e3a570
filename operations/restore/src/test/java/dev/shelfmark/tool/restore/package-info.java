/** Tests of planning and refusing a restore. */
@NullMarked
package dev.shelfmark.tool.restore;

import org.jspecify.annotations.NullMarked;
