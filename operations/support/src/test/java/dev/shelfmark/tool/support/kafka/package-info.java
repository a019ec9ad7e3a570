/** Tests of the package of the same name. */
@NullMarked
package dev.shelfmark.tool.support.kafka;

import org.jspecify.annotations.NullMarked;
