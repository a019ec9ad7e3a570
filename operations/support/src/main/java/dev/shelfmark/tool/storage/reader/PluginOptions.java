package dev.shelfmark.tool.storage.reader;

import dev.shelfmark.tool.support.cli.CommandKeys;
import dev.shelfmark.tool.support.cli.ConfigFile;
import dev.shelfmark.tool.support.cli.ConfigOption;
import dev.shelfmark.tool.support.failure.CommandException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options of commands that read records through the cluster's storage plugin. */
public final class PluginOptions {

    private static final double MIB = 1 << 20;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec command = CommandSpec.create();

    @Option(
            names = "--broker-config",
            paramLabel = "FILE",
            description = "A broker's server.properties, which is used to load the storage plugin for reading"
                    + " records. The plugin's code runs as your user. In the file: broker.config. The default is the"
                    + " broker's file given as"
                    + " --bucket, 'bucket' or --config.")
    private @Nullable Path brokerConfig;

    @Option(
            names = "--mib-per-second",
            paramLabel = "N",
            description = "Read at most N MiB per second through the storage plugin. By default there is no limit.")
    private double mibPerSecond = Double.POSITIVE_INFINITY;

    @Option(
            names = "--read-timeout",
            paramLabel = "DURATION",
            defaultValue = "1m",
            description = "Retry a read if the storage plugin takes longer than this for an index or for 4 MiB of"
                    + " records. The default is ${DEFAULT-VALUE}.")
    private Duration timeout = Duration.ofMinutes(1);

    /** Returns the path of the broker's configuration file that describes the plugin. */
    public Path file() {
        return namedFile()
                .or(ConfigOption.of(command)::path)
                .orElseThrow(() -> CommandException.usage(
                        "--broker-config FILE is missing: give the path of a broker's server.properties"));
    }

    private Optional<Path> namedFile() {
        ConfigOption config = ConfigOption.of(command);
        return Optional.ofNullable(brokerConfig)
                .or(() -> config.setting(CommandKeys.BROKER_CONFIG).map(Path::of))
                .or(() -> bucketOption().flatMap(PluginOptions::existingFile))
                .or(() -> config.setting(CommandKeys.BUCKET).flatMap(PluginOptions::existingFile));
    }

    private Optional<String> bucketOption() {
        return Optional.ofNullable(command.findOption("--bucket")).map(option -> option.<String>getValue());
    }

    /** Returns the path if the bucket was given as a broker's file, or empty if it is an address or a directory. */
    private static Optional<Path> existingFile(String bucket) {
        return Optional.of(Path.of(bucket)).filter(Files::isRegularFile);
    }

    /**
     * Starts the plugin.
     *
     * @throws CommandException if an option is out of range, or the plugin does not start
     */
    public RemoteStorage open() {
        if (!(mibPerSecond > 0) || timeout.isZero()) {
            throw CommandException.usage("--mib-per-second and --read-timeout must be above 0");
        }
        Map<String, String> broker = Utils.propsToStringMap(ConfigFile.properties(file()));
        String name = namedFile().isPresent() ? file().toString() : file() + " (the default of --broker-config)";
        return new RemoteStorage(StoragePlugin.start(name, broker), timeout, mibPerSecond * MIB);
    }
}
