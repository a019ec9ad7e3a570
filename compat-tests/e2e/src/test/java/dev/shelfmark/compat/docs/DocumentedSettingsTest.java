package dev.shelfmark.compat.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.shelfmark.config.RlmmConfig;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.server.log.remote.storage.RemoteLogManagerConfig;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

/** The broker and the plugin accept the documented settings, both in properties files and for Strimzi. */
class DocumentedSettingsTest {

    private static final Pattern BLOCK = Pattern.compile("(?ms)^ *```(properties|yaml)\\R(.*?)^ *```");
    private static final String PLUGIN = RlmmConfig.BROKER_PREFIX;

    @Test
    void theDocumentedSettingsAreAccepted() throws IOException {
        int examples = 0;
        for (Path page : Pages.all()) {
            Matcher block = BLOCK.matcher(Pages.read(page));
            while (block.find()) {
                Map<String, String> settings = settings(block.group(1), block.group(2));
                assertThat(RemoteLogManagerConfig.configDef().names())
                        .as("%s: %s", page, settings)
                        .containsAll(settings.keySet().stream()
                                .filter(key -> key.startsWith("remote.log."))
                                .toList());
                if (settings.keySet().stream().anyMatch(key -> key.startsWith(PLUGIN))) {
                    examples++;
                    assertThatCode(() -> new RlmmConfig(
                                    asTheBrokerPasses(settings), getClass().getClassLoader()))
                            .as("%s: %s", page, settings)
                            .doesNotThrowAnyException();
                }
            }
        }
        assertThat(examples).isGreaterThanOrEqualTo(4);
    }

    private static Map<String, String> settings(String language, String text) throws IOException {
        Map<String, String> settings = new HashMap<>();
        if (language.equals("yaml")) {
            scalars(new Yaml().load(text.stripIndent()), settings);
        } else {
            Properties properties = new Properties();
            properties.load(new StringReader(text));
            properties.stringPropertyNames().forEach(key -> settings.put(key, properties.getProperty(key)));
        }
        return settings;
    }

    private static void scalars(Object node, Map<String, String> into) {
        if (node instanceof Map<?, ?> map) {
            map.forEach((key, value) -> {
                scalars(value, into);
                into.put(key.toString(), String.valueOf(value));
            });
        }
    }

    /** Removes the prefix and resolves references to config providers. */
    private static Map<String, Object> asTheBrokerPasses(Map<String, String> settings) {
        Map<String, Object> passed = new HashMap<>(Map.of("cluster.id", "cluster", "node.id", "1"));
        settings.forEach((key, value) -> {
            if (key.startsWith(PLUGIN)) {
                passed.put(key.substring(PLUGIN.length()), value.startsWith("${file:") ? "secret" : value);
            }
        });
        return passed;
    }
}
