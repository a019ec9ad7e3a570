/** What a check reports. {@code FindingType} lists the kinds of finding, and says what repairs each. */
@NullMarked
package dev.shelfmark.tool.check.finding;

import org.jspecify.annotations.NullMarked;
