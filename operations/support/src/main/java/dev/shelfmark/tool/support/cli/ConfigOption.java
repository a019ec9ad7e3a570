package dev.shelfmark.tool.support.cli;

import java.nio.file.Path;
import java.util.Optional;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The {@code --config} option. Other options take their defaults from the file that it names. */
public final class ConfigOption {

    public static final String NAME = "--config";

    /** The environment variable that holds the option's default. */
    public static final String VARIABLE = "SHELFMARK_CONFIG";

    @Spec(Spec.Target.MIXEE)
    private CommandSpec command = CommandSpec.create();

    @Option(
            names = NAME,
            paramLabel = "FILE",
            description = "The configuration file, which specifies the store, the brokers and the bucket. A"
                    + " broker's server.properties is enough to specify the store. The default is the"
                    + " environment variable " + VARIABLE + ".")
    private @Nullable Path path;

    /** Cached, because the file may be a pipe, which can only be read once. */
    private @Nullable ConfigFile file;

    /**
     * Returns the {@code --config} option of the command that a mixin belongs to. If the command has no such option,
     * the result names no file.
     */
    public static ConfigOption of(CommandSpec otherOptions) {
        return otherOptions.commandLine().getCommandSpec().mixins().values().stream()
                .map(CommandSpec::userObject)
                .filter(ConfigOption.class::isInstance)
                .map(ConfigOption.class::cast)
                .findAny()
                .orElseGet(ConfigOption::new);
    }

    /** Returns the file's path, or empty if no file was given. */
    public Optional<Path> path() {
        return Optional.ofNullable(path);
    }

    /** Returns a setting of {@link CommandKeys} with its placeholders resolved; empty if no file sets it. */
    public Optional<String> setting(String key) {
        return file().flatMap(named -> named.commandSetting(key));
    }

    /** Returns the settings of the Kafka client, without their prefix. */
    Properties clientProperties() {
        Properties properties = new Properties();
        file().ifPresent(named -> properties.putAll(named.clientSettings()));
        return properties;
    }

    /** Reads the file, and refuses it if it has an unknown key. */
    Optional<ConfigFile> file() {
        if (file == null && path != null) {
            ConfigFile read = ConfigFile.read(path);
            read.refuseUnknownKeys(ToolContext.of(command).providers());
            file = read;
        }
        return Optional.ofNullable(file);
    }
}
