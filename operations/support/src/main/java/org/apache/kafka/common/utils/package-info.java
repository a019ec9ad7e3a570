/** What storage plugins still expect in this package of Kafka's. */
@NullMarked
package org.apache.kafka.common.utils;

import org.jspecify.annotations.NullMarked;
