/**
 * The implementation of the audit API. This package is internal, and may change in any release. Some classes are public
 * because the {@code shelfmark} command shares them: it reads the same settings, and it also reads a copy of Kafka's
 * metadata topic as a catalogue.
 */
@NullMarked
package dev.shelfmark.audit.internal;

import org.jspecify.annotations.NullMarked;
