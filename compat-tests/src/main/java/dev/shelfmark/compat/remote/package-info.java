/**
 * A remote tier made of files, for real brokers in tests and in the quickstart.
 *
 * <p>Brokers load these classes, so they may depend only on the JDK and on Kafka. Tests inspect the files and control
 * the storage through marker files.
 */
@NullMarked
package dev.shelfmark.compat.remote;

import org.jspecify.annotations.NullMarked;
