/** Tests of the monitor. */
@NullMarked
package dev.shelfmark.tool.monitor;

import org.jspecify.annotations.NullMarked;
