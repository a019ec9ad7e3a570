package dev.shelfmark.tool.migrate.brokerfile;

import static dev.shelfmark.tool.migrate.brokerfile.TrustedFilesTest.chmod;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.config.provider.DirectoryConfigProvider;
import org.apache.kafka.common.config.provider.EnvVarConfigProvider;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Whoever can change a broker's file gets none of the operator's secrets from {@code migrate}, which opens nothing that
 * the file names. The file names a listener as its database.
 */
final class BrokerSecretsTest {

    private static final String SECRET = "only-for-root";
    private static final String URL = "rlmm.config.jdbc.url";
    private static final String USER = "rlmm.config.jdbc.user";
    private static final String PASSWORD = "rlmm.config.jdbc.password";
    private static final String PASSWORD_FILE = "rlmm.config.jdbc.password.file";

    @AutoClose
    private final PasswordListener listener = new PasswordListener();

    private final Map<String, String> broker = new TreeMap<>();
    private final Path directory;
    private final Path secret;
    private final Path file;
    private final Shell shell;

    BrokerSecretsTest(@TempDir Path temporary) throws IOException {
        directory = temporary.toRealPath();
        secret = chmod(Files.writeString(directory.resolve("secret"), SECRET), "600");
        file = chmod(Files.createFile(directory.resolve("broker.properties")), "644");
        Files.writeString(directory.resolve("meta.properties"), "cluster.id=" + Shell.CLUSTER);
        shell = new Shell(directory);
        ServiceLoader.load(StoreProvider.class).forEach(shell.providers::add);
        shell.brokers.metadataTopic().create(3, (short) 1);
        broker.put("log.dirs", directory.toString());
        broker.put(BrokerInstructions.TIERING, "true");
        broker.put(BrokerInstructions.CLASS_NAME, BrokerInstructions.PLUGIN_CLASS);
        broker.put("remote.log.metadata.manager.listener.name", "INTERNAL");
        broker.put("config.providers", "dir, env,file");
        broker.put("config.providers.dir.class", DirectoryConfigProvider.class.getName());
        broker.put("config.providers.env.class", EnvVarConfigProvider.class.getName());
        broker.put("config.providers.file.class", FileConfigProvider.class.getName());
        broker.put("rlmm.config.remote.log.metadata.topic.num.partitions", "3");
        broker.put("rlmm.config.store", "jdbc");
        broker.put(URL, listener.url());
        broker.put("rlmm.config.jdbc.pool.wait.timeout.ms", "250");
        broker.put(USER, "shelfmark_broker");
    }

    private Result migrate(String options) throws IOException {
        Files.write(file, broker.entrySet().stream().map(Object::toString).toList());
        return shell.runConfigured("migrate --bootstrap-server b:1 --broker-config " + file + " " + options);
    }

    private void assertNothingIsSent() throws IOException {
        for (String options : List.of("--dry-run", "--import-only --skipped-events " + directory.resolve("skipped"))) {
            Result result = migrate(options);

            assertThat(listener.received).isEmpty();
            assertThat(result.exits(0).terminal())
                    .contains(" sudo -u kafka shelfmark check-broker " + file + "\n")
                    .doesNotContain(SECRET);
        }
    }

    /** The command that runs as Kafka's user shows that the listener would have noticed. */
    @Test
    void aPasswordFileIsSentOnlyByTheCommandForKafkasUser() throws IOException {
        broker.put(PASSWORD_FILE, secret.toString());
        assertNothingIsSent();

        shell.run("check-broker " + file).exits(1);
        assertThat(String.join("", listener.received)).contains(SECRET);
    }

    /** Without a password, the driver would look into the {@code .pgpass} of whoever runs the command. */
    @Test
    void aLoginWithoutAPasswordIsNotTried() throws IOException {
        assertNothingIsSent();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                USER,
                BrokerInstructions.CLASS_NAME,
                BrokerInstructions.CLASS_PATH,
                "rlmm.config.store",
                "rlmm.config.write.threads",
                "log.dirs"
            })
    void noProviderIsStarted(String key) throws IOException {
        broker.put("config.providers.file.class", WatchedProvider.class.getName());
        broker.put("config.providers.file.param.test", directory.toString());
        broker.put(key, "${file:" + Files.writeString(secret, "key=" + SECRET) + ":key}");

        assertNothingIsSent();
        assertThat(WatchedProvider.STARTED).doesNotContain(directory.toString());
    }

    /** Java 17 would download whatever the index of a jar names. If this one were opened, it would be an error. */
    @Test
    void aJarIsNotOpened() throws IOException {
        Files.createFile(directory.resolve("plugin.jar"));
        broker.put(BrokerInstructions.CLASS_PATH, directory + "/*");

        assertNothingIsSent();
    }

    /** Records each start, so that a test can see whether a file's provider has run. */
    public static final class WatchedProvider extends FileConfigProvider {
        static final Set<Object> STARTED = ConcurrentHashMap.newKeySet();

        @Override
        public void configure(Map<String, ?> settings) {
            STARTED.addAll(settings.values());
            super.configure(settings);
        }
    }

    @Test
    void aProviderBehindThePluginsPrefixIsNotStarted() throws IOException {
        broker.put("rlmm.config.config.providers", "own");
        broker.put("rlmm.config.config.providers.own.class", WatchedProvider.class.getName());
        broker.put("rlmm.config.config.providers.own.param.test", directory.toString());

        migrate("--dry-run").exits(1);

        assertThat(WatchedProvider.STARTED).doesNotContain(directory.toString());
    }

    @Test
    void aTypoIsStillFoundBesideAPlaceholder() throws IOException {
        broker.putAll(Map.of("rlmm.config.jdbc.usr", "x", PASSWORD, "${env:ONLY_IN_THE_SERVICE}"));

        assertThat(migrate("--dry-run").exits(1).out()).containsIgnoringWhitespaces("known setting is " + USER);
    }

    @Test
    void whoeverHasCalledSudoIsTheOperator() throws IOException {
        shell.environment.put("SUDO_USER", "grace");

        assertThat(TrustedFiles.of(shell.context()).users())
                .hasSameElementsAs(List.of("root", "grace", System.getProperty("user.name")));
    }
}
