/** The errors of a login to AWS. */
@NullMarked
package dev.shelfmark.tool.support.aws;

import org.jspecify.annotations.NullMarked;
