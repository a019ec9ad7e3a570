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
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Whoever can change a broker's file gets none of the operator's secrets from {@code migrate}. The file names a listener
 * as its database. Only root could give a file to another user, so these tests let the file's group change it instead.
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
        Files.writeString(directory.resolve("meta.properties"), "node.id=1");
        shell = new Shell(directory);
        ServiceLoader.load(StoreProvider.class).forEach(shell.providers::add);
        shell.brokers.createMetadataTopic(3, (short) 1);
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

    private void assertNotTested(String reason) throws IOException {
        Result result = migrate("--dry-run");

        assertThat(listener.received).isEmpty();
        assertThat(result.exit()).as(result.terminal()).isZero();
        assertThat(result.out())
                .containsIgnoringWhitespaces("not tested, because " + reason)
                .contains(" sudo -u kafka shelfmark state --config " + file + "\n");
        assertThat(result.err()).contains("Not everything could be tested");
        assertThat(result.terminal()).doesNotContain(SECRET);
    }

    private void assertNotTestedOnceOthersCanChange(Path path) throws IOException {
        chmod(path, Files.isDirectory(path) ? "775" : "664");
        assertNotTested("users other than its owner can change " + path);
    }

    @Test
    void aFileOfTheOperatorIsTestedWhoeverWritesThePassword() throws IOException {
        broker.put(PASSWORD_FILE, chmod(secret, "666").toString());
        broker.put(USER, "${file:" + chmod(Files.writeString(directory.resolve("user"), "name=bob"), "644") + ":name}");

        migrate("--dry-run").exits(1);

        assertThat(String.join("", listener.received)).contains("bob", SECRET);
    }

    @Test
    void aPasswordFileIsNotSent() throws IOException {
        broker.put(PASSWORD_FILE, secret.toString());

        assertNotTestedOnceOthersCanChange(file);
    }

    @Test
    void theMigrationItselfSendsNothingEitherAndCarriesOn() throws IOException {
        broker.put(PASSWORD_FILE, secret.toString());
        chmod(file, "664");

        Result result = migrate("--import-only --skipped-events " + directory.resolve("skipped"));

        assertThat(listener.received).isEmpty();
        assertThat(result.exits(0).err()).contains(" sudo -u kafka shelfmark state --config " + file + "\n");
    }

    @Test
    void aFileInTheOperatorsWorkingDirectoryIsNotSent() throws IOException {
        broker.put(
                PASSWORD_FILE, Path.of("").toAbsolutePath().relativize(secret).toString());

        assertNotTested("jdbc.password.file is relative");
        assertNotTestedOnceOthersCanChange(file);
    }

    @ParameterizedTest
    @ValueSource(strings = {"${dir:DIRECTORY:secret}", "${env:PATH}"})
    void aPlaceholderIsNotSentAsTheUsersName(String placeholder) throws IOException {
        broker.putAll(Map.of(USER, placeholder.replace("DIRECTORY", directory.toString()), PASSWORD, "any"));

        assertNotTestedOnceOthersCanChange(file);
    }

    @Test
    void aPlaceholderInKafkasOwnSettingsIsNotResolved() throws IOException {
        broker.put(BrokerInstructions.CLASS_NAME, "${dir:" + directory + ":secret}");

        assertNotTestedOnceOthersCanChange(file);
    }

    /** Without a password, the driver would look into the {@code .pgpass} of whoever runs the command. */
    @Test
    void aLoginWithoutAPasswordIsNotTried() throws IOException {
        assertNotTested("the file names no password");
        assertNotTestedOnceOthersCanChange(file);
    }

    @Test
    void theOperatorsCredentialsForAwsAreNotUsed() throws IOException {
        broker.keySet().removeIf(key -> key.startsWith("rlmm.config.jdbc."));
        broker.put("rlmm.config.store", "dynamodb");
        broker.put("rlmm.config.dynamodb.region", "eu-central-1");
        broker.put("rlmm.config.dynamodb.endpoint", listener.url().replaceAll("jdbc:postgresql(.*)/kafka.*", "http$1"));

        assertNotTested("the file names no password or key");
        assertNotTestedOnceOthersCanChange(file);
    }

    @ParameterizedTest
    @ValueSource(strings = {"${file:DIRECTORY/url:url}", "${dir:DIRECTORY:url}"})
    void aFileThatAPlaceholderNamesCountsLikeTheBrokersFile(String placeholder) throws IOException {
        String prefix = placeholder.startsWith("${file") ? "url=" : "";
        Path url = Files.writeString(directory.resolve("url"), prefix + listener.url());
        broker.put(URL, placeholder.replace("DIRECTORY", directory.toString()));
        broker.put(PASSWORD_FILE, secret.toString());

        assertNotTestedOnceOthersCanChange(url);
    }

    @Test
    void aLinkThatOthersCouldHavePlantedAsThePasswordIsNotFollowed() throws IOException {
        Path kafkas = Files.createDirectory(directory.resolve("kafka"));
        broker.put(
                PASSWORD_FILE,
                Files.createSymbolicLink(kafkas.resolve("password"), secret).toString());

        assertNotTestedOnceOthersCanChange(kafkas);
    }

    @Test
    void aCertificateThatOthersCanChangeIsNotReliedOn() throws IOException {
        Path certificate = Files.createFile(directory.resolve("ca.pem"));
        broker.putAll(Map.of(URL, listener.url() + "&sslrootcert=" + certificate, PASSWORD_FILE, secret.toString()));

        assertNotTestedOnceOthersCanChange(certificate);
    }

    /** Java 17 would download whatever the index of such a jar names. If it were opened, the plugin would be missing. */
    @Test
    void aJarThatOthersCanChangeIsNotOpened() throws IOException {
        Path jar = chmod(Files.createFile(directory.resolve("plugin.jar")), "664");
        broker.put(BrokerInstructions.CLASS_PATH, directory + "/*");

        assertThat(migrate("--dry-run").exits(0).out())
                .containsIgnoringWhitespaces(
                        "class path was not tested, because users other than its owner can change " + jar);
    }

    @ParameterizedTest
    @ValueSource(strings = {"${file:RELATIVE/secret:password}", "${dir:RELATIVE:secret}"})
    void aPlaceholderIsNotResolvedInTheOperatorsWorkingDirectory(String placeholder) throws IOException {
        Path relative = Path.of("").toAbsolutePath().relativize(directory);
        broker.put(PASSWORD, placeholder.replace("RELATIVE", relative.toString()));

        // The command gives another reason first if others can change the checkout in which this test runs.
        assertNotTested("");
        BrokerFile trusted = new BrokerFile(file, broker, null, null);
        assertThat(trusted.whyUnknown(broker.values()))
                .contains("the path in a placeholder is relative to the broker's working directory");
    }

    /** Kafka trims the names of providers, which also removes control characters. */
    @Test
    void aProviderWithAControlCharacterInItsDeclarationIsNoWayAround() throws IOException {
        broker.put("config.providers", "env,\u0001dir");
        broker.putAll(Map.of(USER, "${dir:" + directory + ":secret}", PASSWORD, "any"));

        assertNotTestedOnceOthersCanChange(file);
        assertThat(new BrokerFile(file, broker, null, "anybody can change it").whyUnknown(broker.values()))
                .contains("anybody can change it");
    }

    /** The checks ask for no such value. This is what protects the secrets if a check overlooks a placeholder. */
    @Test
    void aDistrustedFileResolvesNoPlaceholderEvenIfAskedTo() {
        String placeholder = "${dir:" + directory + ":secret}";
        broker.put(USER, placeholder);
        BrokerFile distrusted = new BrokerFile(file, broker, null, "anybody can change it");

        assertThat(new BrokerFile(file, broker, null, null).get(USER)).isEqualTo(SECRET);
        assertThat(distrusted.get(USER)).isEqualTo(placeholder);
        assertThat(distrusted.forPlugin(Shell.CLUSTER)).containsEntry("jdbc.user", placeholder);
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
        chmod(file, "664");

        migrate("--dry-run").exits(1);

        assertThat(WatchedProvider.STARTED).doesNotContain(directory.toString());
    }

    @Test
    void aTypoIsStillFoundInAFileThatOthersCanChange() throws IOException {
        broker.put("rlmm.config.jdbc.usr", "x");
        chmod(file, "664");

        assertThat(migrate("--dry-run").exits(1).out()).containsIgnoringWhitespaces("known setting is " + USER);
    }

    @ParameterizedTest
    @CsvSource({
        "password,      ${env:ONLY_IN_THE_SERVICE},     this command cannot see the variable ONLY_IN_THE_SERVICE",
        "password,      ${dir:/run/credentials/kafka:db}, only the broker's service has /run/credentials/kafka",
        "password.file, /run/credentials/kafka/db,      only the broker's service has /run/credentials/kafka/db",
    })
    void whatOnlyTheServiceHasIsNoMistake(String key, String value, String reason) throws IOException {
        broker.put("rlmm.config.jdbc." + key, value);

        assertNotTested(reason);
    }

    @Test
    void theCertificateInTheOperatorsHomeProvesNothing() throws IOException {
        broker.putAll(Map.of(URL, listener.url().replace("sslmode=disable", "sslmode=verify-full"), PASSWORD, "any"));

        assertNotTested("the URL has no sslrootcert");
    }

    @Test
    void whoeverHasCalledSudoIsTheOperator() throws IOException {
        shell.environment.put("SUDO_USER", "grace");

        assertThat(TrustedFiles.of(shell.context()).users())
                .hasSameElementsAs(List.of("root", "grace", System.getProperty("user.name")));
    }
}
