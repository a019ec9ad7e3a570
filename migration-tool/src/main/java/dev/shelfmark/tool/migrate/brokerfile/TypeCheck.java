package dev.shelfmark.tool.migrate.brokerfile;

import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.server.config.DelegationTokenManagerConfigs;
import org.apache.kafka.server.config.QuotaConfig;
import org.apache.kafka.server.config.ServerConfigs;
import org.apache.kafka.server.log.remote.storage.RemoteLogManagerConfig;
import org.apache.kafka.storage.internals.log.CleanerConfig;
import org.apache.kafka.storage.internals.log.LogConfig;

/**
 * Parses Kafka's own settings in a broker's file, as far as the command has their definitions. We test only the types,
 * because the permitted ranges differ between Kafka's releases, and only the broker has the classes that a file names.
 */
public final class TypeCheck {

    private static final Map<ConfigDef.Type, String> EXPECTED = Map.of(
            ConfigDef.Type.BOOLEAN, "true or false",
            ConfigDef.Type.SHORT, "a whole number up to " + Short.MAX_VALUE,
            ConfigDef.Type.INT, "a whole number up to " + Integer.MAX_VALUE,
            ConfigDef.Type.LONG, "a whole number",
            ConfigDef.Type.DOUBLE, "a number");

    private TypeCheck() {}

    public static List<Obstacle> check(BrokerFile file) {
        return Stream.of(
                        ServerConfigs.CONFIG_DEF,
                        LogConfig.SERVER_CONFIG_DEF,
                        CleanerConfig.CONFIG_DEF,
                        RemoteLogManagerConfig.configDef(),
                        QuotaConfig.CONFIG_DEF,
                        BrokerSecurityConfigs.CONFIG_DEF,
                        DelegationTokenManagerConfigs.CONFIG_DEF)
                .flatMap(definitions -> definitions.configKeys().values().stream())
                .filter(key -> EXPECTED.containsKey(key.type) && file.settings().containsKey(key.name))
                .flatMap(key -> parse(file, key).stream())
                .distinct()
                .toList();
    }

    private static Optional<Obstacle> parse(BrokerFile file, ConfigKey key) {
        try {
            String value = file.get(key.name);
            if (file.placeholders(List.of(value)).findAny().isPresent()) {
                String problem = key.name + " was not tested, because its placeholder has no value here";
                return Optional.of(file.notTried(problem, "Pass the variables of the broker's service, or correct it"));
            }
            ConfigDef.parseType(key.name, value, key.type);
            return Optional.empty();
        } catch (ConfigException quotesTheValue) {
            // A placeholder may have led to a secret.
            return Optional.of(file.wrong(
                    "Kafka would refuse " + key.name + ", because its value is not " + EXPECTED.get(key.type),
                    "Correct the value. A comment needs a line of its own"));
        } catch (CommandException unresolved) {
            // The broker may well have a config provider that this command lacks.
            return Optional.of(file.notTried(key.name + " was not tested", String.valueOf(unresolved.getMessage())));
        }
    }
}
