/** The model of a log against histories whose truth is known. */
@NullMarked
package dev.shelfmark.tool.support.log;

import org.jspecify.annotations.NullMarked;
