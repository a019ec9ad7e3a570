package dev.shelfmark.compat.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.store.StoreProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.ServiceLoader;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.types.Password;
import org.junit.jupiter.api.Test;

/** {@code docs/reference/configuration.md} is generated from the definitions of the settings. */
class ConfigurationDocTest {

    private static final Path PAGE = Pages.ROOT.resolve("docs/reference/configuration.md");
    private static final String WRITE = "shelfmark.docs.write";

    @Test
    void thePageMatchesTheDefinitions() throws IOException {
        String page = page();
        if (Boolean.getBoolean(WRITE)) {
            Files.writeString(PAGE, page);
        }
        assertThat(PAGE)
                .as("out of date: run mvn test -Dtest=ConfigurationDocTest -D" + WRITE + "=true")
                .hasContent(page);
    }

    private static String page() {
        StringBuilder page = new StringBuilder("""
                # Configuration

                <!-- Made from the definitions in the code by ConfigurationDocTest; a change here makes that test fail. -->

                In a broker's properties each key has the prefix `rlmm.config.` (or the value of
                `remote.log.metadata.manager.impl.prefix`). The `shelfmark` command reads the same file, or
                [a separate one](command.md#the-configuration-file).

                ## The settings that matter

                Choose a store, and say where it is and how to log in. Most clusters need nothing else.

                """);
        List<StoreProvider> stores = ServiceLoader.load(StoreProvider.class).stream()
                .map(ServiceLoader.Provider::get)
                .filter(store -> List.of("jdbc", "dynamodb").contains(store.name()))
                .sorted(Comparator.comparing(StoreProvider::name).reversed())
                .toList();
        table(
                page,
                Stream.concat(Stream.of(RlmmConfig.configDef()), stores.stream().map(StoreProvider::configDef))
                        .flatMap(definitions -> definitions.configKeys().values().stream())
                        .filter(key -> key.importance == Importance.HIGH)
                        .toList());
        page.append("""

                A broker refuses to start with a key that is not listed on this page, and suggests the closest valid key. Keep Kafka's own
                `remote.log.metadata.*` settings, because Kafka's own manager needs them if you roll back.

                Values can come from Kafka's config providers, such as `${file:/run/secrets/db:password}`. They are read once at
                start-up. A placeholder causes an error if the file does not define its provider (`config.providers`).

                ## Other settings of the plugin

                """);
        table(page, others(RlmmConfig.configDef()));
        for (StoreProvider store : stores) {
            page.append("\n## Other settings of the store `")
                    .append(store.name())
                    .append("`\n\n");
            table(page, others(store.configDef()));
        }
        return page.toString();
    }

    /** Returns all but the main settings, with those for tuning last. */
    private static List<ConfigDef.ConfigKey> others(ConfigDef definitions) {
        return definitions.configKeys().values().stream()
                .filter(key -> key.importance != Importance.HIGH)
                .sorted(Comparator.comparing(key -> key.importance))
                .toList();
    }

    private static void table(StringBuilder page, List<ConfigDef.ConfigKey> keys) {
        page.append("| key | default | values | what it does |\n|---|---|---|---|\n");
        for (ConfigDef.ConfigKey key : keys) {
            page.append("| `")
                    .append(key.name)
                    .append("` | ")
                    .append(defaultOf(key))
                    .append(" | ")
                    .append(valuesOf(key))
                    .append(" | ")
                    .append(cell(key.documentation))
                    .append(" |\n");
        }
    }

    private static String defaultOf(ConfigDef.ConfigKey key) {
        if (!key.hasDefault()) {
            return "required";
        }
        // A password prints as a placeholder, not as its value.
        Object value = key.defaultValue instanceof Password secret ? secret.value() : key.defaultValue;
        return value == null || value.toString().isEmpty() ? "none" : "`" + cell(key.defaultValue.toString()) + "`";
    }

    private static String valuesOf(ConfigDef.ConfigKey key) {
        String type = key.type.name().toLowerCase(Locale.ROOT);
        if (key.validator == null) {
            return type;
        }
        // A validator's description implies the type. Kafka prints a range as [1,...,64] or [1000,...].
        return cell(key.validator.toString())
                .replaceFirst("^\\[(\\d+),\\.{3},(\\d+)]$", "$1 to $2")
                .replaceFirst("^\\[(\\d+),\\.{3}]$", "$1 or more");
    }

    private static String cell(String text) {
        return text.lines().collect(Collectors.joining(" ")).replace("|", "\\|");
    }
}
