/** Tests of the restore of a topic. */
@NullMarked
package dev.shelfmark.tool.restore.topic;

import org.jspecify.annotations.NullMarked;
