package dev.shelfmark.tool.migrate.brokerfile;

import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.support.failure.CommandException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;

/**
 * Parses Kafka's own settings in a broker's file. We test only the types,
 * because the permitted ranges differ between Kafka's releases, and only the broker has the classes that a file names.
 */
public final class TypeCheck {

    private static final String TYPES = "kafka-setting-types.properties";
    private static final Pattern COMMENT = Pattern.compile("\\s#");
    private static final Map<ConfigDef.Type, String> EXPECTED = Map.of(
            ConfigDef.Type.BOOLEAN, "true or false",
            ConfigDef.Type.SHORT, "a whole number up to " + Short.MAX_VALUE,
            ConfigDef.Type.INT, "a whole number up to " + Integer.MAX_VALUE,
            ConfigDef.Type.LONG, "a whole number",
            ConfigDef.Type.DOUBLE, "a number");

    private TypeCheck() {}

    public static List<Obstacle> check(BrokerFile file) {
        List<Obstacle> found = new ArrayList<>();
        Properties types = readTypes();
        for (String name : new TreeSet<>(file.settings().keySet())) {
            String typeName = types.getProperty(name);
            if (typeName != null) {
                ConfigDef.Type type = ConfigDef.Type.valueOf(typeName);
                (EXPECTED.containsKey(type) ? parse(file, name, type) : commentInText(file, name, type))
                        .ifPresent(found::add);
            }
        }
        return found;
    }

    /** Kafka's definition is spread over many of the broker's jars, so the command has a table that is generated from it. */
    private static Properties readTypes() {
        try (InputStream table = Objects.requireNonNull(TypeCheck.class.getResourceAsStream(TYPES), TYPES)) {
            Properties types = new Properties();
            types.load(table);
            return types;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + TYPES + " in the command's jar", e);
        }
    }

    /** Any text parses, but with a comment it no longer names a role, a listener, a path or a class. */
    private static Optional<Obstacle> commentInText(BrokerFile file, String name, ConfigDef.Type type) {
        boolean isFreeText = type == ConfigDef.Type.PASSWORD || name.equals("broker.rack") || name.endsWith(".rules");
        if (isFreeText
                || !COMMENT.matcher(file.settings().getOrDefault(name, "")).find()) {
            return Optional.empty();
        }
        return Optional.of(file.wrong(
                "Kafka would take the comment after " + name + " for a part of its value",
                "Move the comment to a line of its own"));
    }

    private static Optional<Obstacle> parse(BrokerFile file, String name, ConfigDef.Type type) {
        try {
            String value = file.get(name);
            if (file.placeholders(List.of(value)).findAny().isPresent()) {
                String problem = name + " was not tested, because its placeholder has no value here";
                return Optional.of(file.notTried(problem, "Pass the variables of the broker's service, or correct it"));
            }
            ConfigDef.parseType(name, value, type);
            return Optional.empty();
        } catch (ConfigException quotesTheValue) {
            // A placeholder may have led to a secret.
            return Optional.of(file.wrong(
                    "Kafka would refuse " + name + ", because its value is not " + EXPECTED.get(type),
                    "Correct the value. A comment needs a line of its own"));
        } catch (CommandException unresolved) {
            // The broker may well have a config provider that this command lacks.
            return Optional.of(file.notTried(name + " was not tested", String.valueOf(unresolved.getMessage())));
        }
    }
}
