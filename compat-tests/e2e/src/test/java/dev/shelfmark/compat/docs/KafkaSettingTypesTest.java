package dev.shelfmark.compat.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.shelfmark.compat.broker.KafkaDistribution;
import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.utils.internals.AppInfoParser;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The table by which {@code check-broker} parses a broker's file is generated from Kafka's definition of its settings. */
@Tag("integration")
class KafkaSettingTypesTest {

    private static final Path TABLE = Pages.ROOT.resolve(
            "migration-tool/src/main/resources/dev/shelfmark/tool/migrate/brokerfile/kafka-setting-types.properties");
    private static final String WRITE = "shelfmark.docs.write";

    @Test
    void theTableHasEverySettingOfTheBuildsKafka() throws IOException, ReflectiveOperationException {
        KafkaDistribution kafka = KafkaDistribution.locate();
        assumeTrue(
                kafka.version().equals(AppInfoParser.getVersion()), "the brokers run another release than the build");
        StringBuilder table = new StringBuilder(
                "# The type of each of a broker's settings. KafkaSettingTypesTest generates this file.\n");
        typesIn(kafka).forEach((name, type) -> table.append(name + "=" + type + "\n"));

        if (Boolean.getBoolean(WRITE)) {
            Files.writeString(TABLE, table);
        }
        assertThat(TABLE)
                .as("out of date: run mvn test -Dtest=KafkaSettingTypesTest -D" + WRITE + "=true")
                .hasContent(table.toString());
    }

    private static Map<String, Object> typesIn(KafkaDistribution kafka)
            throws IOException, ReflectiveOperationException {
        try (URLClassLoader loader = kafka.classLoader(List.of())) {
            Object definition = loader.loadClass("org.apache.kafka.server.config.AbstractKafkaConfig")
                    .getField("CONFIG_DEF")
                    .get(null);
            Map<?, ?> keys =
                    (Map<?, ?>) definition.getClass().getMethod("configKeys").invoke(definition);
            Map<String, Object> types = new TreeMap<>();
            for (Map.Entry<?, ?> key : keys.entrySet()) {
                types.put(
                        (String) key.getKey(),
                        key.getValue().getClass().getField("type").get(key.getValue()));
            }
            return types;
        }
    }
}
