/**
 * The implementation of the audit API, which is not itself API. Some classes are public because the {@code shelfmark}
 * command shares them: it reads the same settings, and it also reads a copy of Kafka's metadata topic as a catalogue.
 */
@NullMarked
package dev.shelfmark.audit.internal;

import org.jspecify.annotations.NullMarked;
