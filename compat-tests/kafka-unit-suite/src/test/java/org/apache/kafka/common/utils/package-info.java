/** Classes that Kafka's older tests still expect in this package. */
@NullMarked
package org.apache.kafka.common.utils;

import org.jspecify.annotations.NullMarked;
