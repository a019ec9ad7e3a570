/** What we assume about Kafka, tested on each supported release. */
package dev.shelfmark.compat.broker.assumptions;
