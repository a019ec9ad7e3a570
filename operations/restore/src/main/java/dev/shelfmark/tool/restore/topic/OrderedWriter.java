package dev.shelfmark.tool.restore.topic;

import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Appends records to a partition, and checks that each one gets the expected offset. The first failure closes the
 * producer, which would otherwise skip the failed batch and leave a hole. The producer must allow at most one request
 * in flight.
 */
final class OrderedWriter {

    private final Producer<byte[], byte[]> producer;
    private final TopicPartition partition;
    private final AtomicReference<@Nullable RuntimeException> failure = new AtomicReference<>();
    private long nextOffset;

    OrderedWriter(Producer<byte[], byte[]> producer, TopicPartition partition, long endOffset) {
        this.producer = producer;
        this.partition = partition;
        this.nextOffset = endOffset;
    }

    /** Sends a copy of a record's timestamp, key, value and headers, without waiting for the acknowledgement. */
    void append(Record record) {
        long expected = nextOffset++;
        ProducerRecord<byte[], byte[]> copy = new ProducerRecord<>(
                partition.topic(),
                partition.partition(),
                record.timestamp() < 0 ? null : record.timestamp(),
                Utils.toNullableArray(record.key()),
                Utils.toNullableArray(record.value()),
                List.of(record.headers()));
        try {
            Future<?> unused = producer.send(copy, (written, error) -> acknowledge(expected, written, error));
        } catch (IllegalStateException | KafkaException e) {
            // If an earlier failure has closed the producer, that failure is reported.
            fail(e);
        }
        throwIfFailed();
    }

    /** Waits until all records have been acknowledged, and returns the partition's end offset. */
    long finish() {
        producer.flush();
        throwIfFailed();
        return nextOffset;
    }

    private void acknowledge(long expected, RecordMetadata written, @Nullable Exception error) {
        if (error instanceof RecordTooLargeException) {
            fail(CommandException.kafka(
                    "a record is too large for " + partition + ": " + error.getMessage()
                            + " Raise the topic's max.message.bytes or the producer's limit in --command-config, and"
                            + " run this again to continue from that record",
                    error));
        } else if (error != null) {
            fail(error instanceof KafkaException known ? known : new KafkaException(error));
        } else if (written.hasOffset() && written.offset() != expected) {
            fail(CommandException.refused(
                    "another producer is writing to " + partition + ", because a record got offset " + written.offset()
                            + " instead of " + expected + ". Stop that producer, and restore into a new topic"));
        }
    }

    private void fail(RuntimeException cause) {
        if (failure.compareAndSet(null, cause)) {
            producer.close(Duration.ZERO);
        }
    }

    private void throwIfFailed() {
        RuntimeException first = failure.get();
        if (first != null) {
            throw first;
        }
    }
}
