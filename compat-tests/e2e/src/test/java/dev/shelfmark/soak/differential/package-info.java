/** Tests of the differential test's rules, and its fixed seeds. */
@NullMarked
package dev.shelfmark.soak.differential;

import org.jspecify.annotations.NullMarked;
