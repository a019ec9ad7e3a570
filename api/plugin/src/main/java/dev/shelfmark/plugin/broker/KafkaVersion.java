package dev.shelfmark.plugin.broker;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import org.apache.kafka.common.TopicIdPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The version of Kafka that a broker runs.
 *
 * @param text such as "4.3.1", a vendor's own number such as "7.9.0-ccs", or "unknown"
 */
public record KafkaVersion(String text) {

    private static final Logger LOG = LoggerFactory.getLogger(KafkaVersion.class);

    /** The Apache Kafka releases against which this package's assumptions were tested. */
    private static final List<String> TESTED = List.of("3.9", "4.0", "4.1", "4.2", "4.3", "4.4");

    /** Reads the version from Kafka's properties file, because the class that exposes it has moved between releases. */
    public static KafkaVersion ofThisBroker() {
        Properties properties = new Properties();
        try (InputStream file = TopicIdPartition.class.getResourceAsStream("/kafka/kafka-version.properties")) {
            if (file != null) {
                properties.load(file);
            }
        } catch (IOException e) {
            LOG.warn("Kafka's version cannot be read", e);
        }
        return new KafkaVersion(properties.getProperty("version", "unknown"));
    }

    /** Returns a note for operators if Shelfmark was not tested with this Kafka release. The patch level is ignored. */
    public Optional<String> untestedNote() {
        if (TESTED.contains(text.replaceFirst("\\.[0-9]+$", ""))) {
            return Optional.empty();
        }
        return Optional.of(
                ("Kafka's version is %s, but this release of Shelfmark was tested with Apache Kafka %s to %s."
                                + " Test this Kafka with bin/test-kafka, unless you have done so already"
                                + " (docs/design/kafka-assumptions.md#test-your-kafka)")
                        .formatted(text, TESTED.get(0), TESTED.get(TESTED.size() - 1)));
    }
}
