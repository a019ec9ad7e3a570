/** Runs Kafka's tiered storage tests, whose parts are visible only within this package. */
@NullMarked
package org.apache.kafka.tiered.storage;

import org.jspecify.annotations.NullMarked;
