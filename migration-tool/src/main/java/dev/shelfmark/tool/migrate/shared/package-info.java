/** What the parts of a migration share: its obstacles, its cancellation, and the settings that brokers need. */
@NullMarked
package dev.shelfmark.tool.migrate.shared;

import org.jspecify.annotations.NullMarked;
