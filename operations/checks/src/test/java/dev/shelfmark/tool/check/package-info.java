@NullMarked
package dev.shelfmark.tool.check;

import org.jspecify.annotations.NullMarked;
