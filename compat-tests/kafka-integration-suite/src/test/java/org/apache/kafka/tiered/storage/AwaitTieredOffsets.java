package org.apache.kafka.tiered.storage;

import java.io.PrintStream;
import kafka.server.KafkaBroker;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.test.TestUtils;

/** A step of one of Kafka's tests, which waits until every broker has been told a partition's highest tiered offset. */
record AwaitTieredOffsets(TieredStorageTestHarness harness, TopicPartition partition)
        implements TieredStorageTestAction {

    private static final long LIMIT_MS = 60_000;

    @Override
    public void doExecute(TieredStorageTestContext context) throws InterruptedException {
        TestUtils.waitForCondition(
                () -> harness.brokers().forall(this::knowsTheOffset),
                LIMIT_MS,
                "a broker has not learned the highest tiered offset of " + partition);
    }

    private boolean knowsTheOffset(KafkaBroker broker) {
        return broker.replicaManager().localLog(partition).exists(log -> log.highestOffsetInRemoteStorage() >= 0);
    }

    @Override
    public void describe(PrintStream output) {
        output.println("await-tiered-offsets: " + partition);
    }
}
