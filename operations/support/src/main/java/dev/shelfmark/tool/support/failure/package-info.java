/**
 * Exit codes and the exceptions that carry them. All other packages of the command may use this one; it uses none of
 * them.
 */
@NullMarked
package dev.shelfmark.tool.support.failure;

import org.jspecify.annotations.NullMarked;
