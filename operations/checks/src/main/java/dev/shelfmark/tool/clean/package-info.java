/**
 * {@code clean}: deletes objects that no segment needs. The checker's {@code OrphanRules} decide which objects may be
 * deleted, and only {@code ObjectDeleter} deletes them.
 */
@NullMarked
package dev.shelfmark.tool.clean;

import org.jspecify.annotations.NullMarked;
