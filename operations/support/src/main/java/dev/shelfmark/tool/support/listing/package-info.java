/** The base of the commands that read the catalogue's listings, with an auditor's privileges. */
@NullMarked
package dev.shelfmark.tool.support.listing;

import org.jspecify.annotations.NullMarked;
