/** Finds or starts the servers that the tests, the quickstart and the benchmark need. */
@NullMarked
package dev.shelfmark.servers;

import org.jspecify.annotations.NullMarked;
