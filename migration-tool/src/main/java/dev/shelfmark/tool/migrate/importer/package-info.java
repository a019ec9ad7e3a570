/** Copies Kafka's metadata topic into a store, and resumes after a failure. Start reading at {@code TopicImport}. */
@NullMarked
package dev.shelfmark.tool.migrate.importer;

import org.jspecify.annotations.NullMarked;
