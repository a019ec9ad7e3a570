/** {@code restore topic}: copies deleted records from the remote storage into a new topic. */
@NullMarked
package dev.shelfmark.tool.restore.topic;

import org.jspecify.annotations.NullMarked;
