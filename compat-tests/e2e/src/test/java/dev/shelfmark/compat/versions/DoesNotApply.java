package dev.shelfmark.compat.versions;

import dev.shelfmark.compat.broker.KafkaDistribution;
import org.opentest4j.TestAbortedException;

/** Skips a test of something that an older Kafka does not have. Any other skipped test counts as not tested. */
public final class DoesNotApply extends TestAbortedException {
    private DoesNotApply(String reason) {
        super(reason);
    }

    /**
     * Ends the test if Kafka is older than a minor version.
     *
     * @param difference completes the sentence "Before that version, Kafka ..."
     */
    public static void before(String minorVersion, KafkaDistribution kafka, String difference) {
        if (kafka.isBefore(minorVersion)) {
            throw new DoesNotApply("before " + minorVersion + ", Kafka " + difference);
        }
    }
}
