/** Tests of the guard for consumer groups. */
@NullMarked
package dev.shelfmark.tool.support.groups;

import org.jspecify.annotations.NullMarked;
