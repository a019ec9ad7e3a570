@NullMarked
package dev.shelfmark.tool.repair;

import org.jspecify.annotations.NullMarked;
