/** Keeps the promises of {@code docs/reference/versions.md} to those who run an earlier release. */
@NullMarked
package dev.shelfmark.compat.releases;

import org.jspecify.annotations.NullMarked;
