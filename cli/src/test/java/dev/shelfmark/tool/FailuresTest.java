package dev.shelfmark.tool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.store.StoreException;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.support.console.Column;
import dev.shelfmark.tool.support.console.OutputOption;
import dev.shelfmark.tool.support.console.Table;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.charset.Charset;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.apache.kafka.common.config.types.Password;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Each failure: one line, its exit code, no secret. */
@Tag("integration")
class FailuresTest {

    private final Shell shell;
    private final Path directory;

    FailuresTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        shell = new Shell(directory);
    }

    private void assertOneLine(Result result, int exit, String... parts) {
        assertThat(result.exit()).isEqualTo(exit);
        assertThat(result.err().lines()).hasSize(1);
        assertThat(result.err())
                .startsWith("shelfmark: error: ")
                .contains(parts)
                .doesNotContain(Shell.PASSWORD);
        assertThat(result.out()).isEmpty();
    }

    private Path file(String content) throws IOException {
        return Files.writeString(directory.resolve("other.properties"), content);
    }

    @Test
    void storeFailureIsReported() {
        for (StoreException failure : List.of(
                new StoreException.Unavailable("no answer from here", null),
                new StoreException.AccessDenied("no right to here", null),
                new StoreException.SchemaMismatch("schema of here is newer", null))) {
            shell.provider.failure = failure;
            assertOneLine(shell.runConfigured("state"), 3, "here");
        }
    }

    @Test
    void theSchemaIsMissing() {
        Result result = shell.runConfigured("state");

        assertOneLine(result, 3, "'shelfmark migrate'");
        assertThat(result.err())
                .matches(
                        "shelfmark: error: found no catalogue in \\S+ If 'shelfmark migrate' or 'shelfmark init' has not completed yet, run it. Otherwise, check the store's settings. If the catalogue has been lost, see docs/guides/recovery.md\n");
    }

    @Test
    void aWrongPasswordIsNotPrinted() {
        shell.environment.put("SHELFMARK_PASSWORD", "hunter3");
        Result result = shell.runConfigured("state");
        assertOneLine(result, 3, "password");
        assertThat(result.err()).doesNotContain("hunter3");
    }

    @Test
    void theCommandLineIsWrong() {
        assertOneLine(shell.run("state"), 2, "--config");
        assertOneLine(shell.run("stat"), 2, "unknown command 'stat'; did you mean 'state'?");
        assertOneLine(shell.run("initt"), 2, "unknown command 'initt'; did you mean 'init'?");
        Result misspelt = shell.run("init", "--confg", "/etc/owner.properties");
        assertOneLine(misspelt, 2, "unknown option '--confg'; did you mean '--config'?");
        assertThat(misspelt.err()).doesNotContain("/etc/owner.properties");
        assertOneLine(
                shell.runConfigured("segments", "orders-1", "1234"),
                2,
                "unexpected argument 'orders-1': 'shelfmark segments' takes options only");
        assertOneLine(shell.runConfigured("state set c redy --note x"), 2, "redy");
    }

    @Test
    void theConfigurationIsWrong() throws IOException {
        assertOneLine(shell.run("state", "--config", directory.resolve("none").toString()), 2, "no file");
        assertOneLine(configured("rlmm.config.stor=memory"), 2, "did you mean 'rlmm.config.store'?");
        assertOneLine(
                configured("node.id=1\nrlmm.config.stor=memory"), 2, "does not say which store", "'stor'", "[memory]");
        assertOneLine(configured("store=postgres"), 2, "'postgres'", "[memory]");
        assertOneLine(configured("store=memory"), 2, "memory.url");
        assertOneLine(
                configured("store=memory\nmemory.url=u\nmemory.pasword=" + Shell.PASSWORD),
                2,
                "unknown key 'memory.pasword'",
                "did you mean 'memory.password'?");
        assertOneLine(configured("store=memory\nmemory.url=\\u00g1"), 2, "line 2 has");
    }

    private Result configured(String content) throws IOException {
        return shell.run("state", "--config", file(content).toString());
    }

    @Test
    void outputThatCannotBeWrittenFailsTheCommand() {
        shell.provider.schemaVersion = 2;
        shell.registered();
        for (String command : List.of("state", "topics", "segments", "history")) {
            for (String form : List.of("table", "json", "csv")) {
                Result result =
                        shell.run(new FullDisk(), command, "--output", form, "--config", shell.config.toString());
                assertThat(result.exit()).as(command).isEqualTo(2);
                assertThat(result.err()).contains("shelfmark: error: ").contains("the disk is full");
            }
        }
        shell.run(new FullDisk(), "--help").exits(2);
    }

    @Test
    void tableEndsWhenItsPipeIsClosed() {
        for (String format : List.of("TABLE", "JSON", "CSV")) {
            Table<Integer> rows = CommandLine.populateCommand(new OutputOption(), "--output", format)
                    .table(List.of(Column.of("number", number -> number)), new PrintWriter(new FullDisk()));
            assertThatThrownBy(() -> IntStream.range(0, 10_000).forEach(rows::add))
                    .as(format)
                    .isInstanceOf(CommandException.class)
                    .hasMessageContaining("written in full");
        }
    }

    @Test
    void javaErrorIsReportedInOneLine() {
        shell.provider.error = new OutOfMemoryError("Java heap space");
        assertOneLine(shell.runConfigured("state"), 5, "-Xmx");
        shell.provider.error = new NoClassDefFoundError("some/Class");
        assertOneLine(shell.runConfigured("state"), 5, "some/Class");
    }

    @Test
    void unusableFileIsNamedWithTheReason() throws IOException {
        String none = directory.resolve("none").toString();
        String inNone = directory.resolve("none").resolve("file").toString();
        Path text = Files.write(directory.resolve("latin1"), new byte[] {'a', '=', (byte) 0xe9});
        shell.provider.schemaVersion = 2;
        assertOneLine(shell.runConfigured("state", "--password-file", text.toString()), 2, "not valid UTF-8");
        assertOneLine(shell.runConfigured("state", "--password-file", none), 2, "there is no " + none);
        assertOneLine(shell.runConfigured("report", "--file", inNone), 2, "--file", "there is no directory " + none);
        assertOneLine(shell.runConfigured("report", "--file", directory.toString()), 2, "is a directory");
        assertOneLine(
                shell.runConfigured("migrate --bootstrap-server b:1 --skipped-events " + inNone),
                2,
                "--skipped-events",
                "directory");
        assertThat(directory.resolve("none")).doesNotExist();
    }

    @Test
    void fileErrorsGiveAReasonBesidesTheName() {
        assertThat(FileErrors.reason(new AccessDeniedException("/f")))
                .isEqualTo("access to /f is denied to the user who runs this command");
        assertThat(FileErrors.reason(new FileSystemException("/f"))).contains("FileSystemException");
        assertThat(FileErrors.reason(new FileSystemException("/f", null, "Too many links")))
                .contains("Too many links");
        assertThat(FileErrors.reason(new IOException())).contains("IOException");
    }

    @Test
    void reportDoesNotReplaceADirectory() throws IOException {
        shell.provider.schemaVersion = 2;
        Path empty = Files.createDirectory(directory.resolve("empty"));
        assertOneLine(shell.runConfigured("report", "--file", empty.toString()), 2, "is a directory");
        assertThat(empty).isDirectory();
    }

    @Test
    void brokerOptionsWithoutBootstrapServerAreRefused() throws IOException {
        shell.provider.schemaVersion = 2;
        String client = file("security.protocol=SSL").toString();
        for (String command : List.of("check", "report", "migrate --yes", "init")) {
            assertOneLine(shell.runConfigured(command, "--command-config", client), 2, "--bootstrap-server");
        }
    }

    @Test
    void timesAndDurationsOutOfRangeAreRefused() {
        shell.provider.schemaVersion = 2;
        for (String age : List.of("99999999999999d", "36501d", "PT-1H")) {
            assertOneLine(shell.runConfigured("explain", "orders", "--retention", age), 2, "--retention", age);
            assertOneLine(shell.runConfigured("topics", "--since", age), 2, "--since", age);
            assertOneLine(shell.runConfigured("check", "--age", age), 2, "--age", age);
        }
        for (String moment : List.of("-999999999-01-01T00:00:00Z", "+999999999-01-01T00:00:00Z")) {
            assertOneLine(shell.runConfigured("history", "--since", moment), 2, "--since", moment);
        }
    }

    /** The configuration may name the wrong database: "no findings" would be the wrong answer. */
    @Test
    void aCatalogueWithoutClustersIsNotAudited() {
        shell.provider.schemaVersion = 2;
        for (String command : List.of("topics", "segments", "history", "check")) {
            assertOneLine(shell.runConfigured(command), 1, "the catalogue has no clusters", "shelfmark init");
        }
    }

    @Test
    void numbersOutOfRangeAreRefused() {
        shell.provider.schemaVersion = 2;
        for (String command : List.of("topics", "segments", "history", "check", "report")) {
            assertOneLine(shell.runConfigured(command, "--partition", "3,-1"), 2, "--partition must be 0 or more");
        }
        assertOneLine(shell.runConfigured("segments --offset 1 --partition -1"), 2, "--partition");
        assertOneLine(shell.runConfigured("segments --offset 1 --epoch -1"), 2, "--epoch");
        assertOneLine(withBrokers("migrate", "--skip-record", "7"), 2, "--skip-record");
        assertOneLine(withBrokers("rollback", "--metadata-topic-partitions", "0"), 2, "--metadata-topic-partitions");
        for (String command : List.of("migrate", "rollback")) {
            assertOneLine(withBrokers(command, "--absent", "1,-1"), 2, "--absent");
        }
    }

    private Result withBrokers(String command, String option, String value) {
        return shell.runConfigured(command, "--bootstrap-server", "b:1", option, value);
    }

    @Test
    void anEndpointThatIsNoUrlIsRefused() {
        shell.registered();
        for (String endpoint : List.of("localhost:9000", "minio", "ftp://minio:9000")) {
            assertOneLine(
                    shell.runConfigured("check --bucket b --s3-region eu-central-1 --bucket-endpoint " + endpoint),
                    2,
                    "--bucket-endpoint is not a URL");
        }
    }

    /** What a full disk, or a pipe without a reader, is to a process. */
    private static final class FullDisk extends Writer {
        @Override
        public void write(char[] text, int from, int length) throws IOException {
            throw new IOException("No space left on device");
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }

    @Test
    void debugShowsTheStackTrace() {
        assertThat(shell.runConfigured("--debug", "state").exits(3).err())
                .contains("shelfmark: error: ", "\tat dev.shelfmark");
        assertThat(shell.runConfigured("state", "--debug").err()).contains("\tat dev.shelfmark");
    }

    @Test
    void credentialsComeFromTheEnvironmentOrAFile() throws IOException {
        shell.provider.schemaVersion = 2;
        shell.environment.clear();
        shell.runConfigured("state").exits(3);

        Path secret = Files.writeString(directory.resolve("secret"), Shell.PASSWORD + "\n");
        shell.runConfigured("state --password-file " + secret + " --user owner").exits(0);

        assertThat(Objects.requireNonNull(shell.provider.opened).config())
                .containsEntry("memory.user", "owner")
                .containsEntry("memory.password", new Password(Shell.PASSWORD));
    }

    @Test
    void placeholdersAreResolvedAsBrokersDo() throws IOException {
        shell.provider.schemaVersion = 2;
        shell.environment.clear();
        Files.writeString(directory.resolve("secrets.properties"), "pw=" + Shell.PASSWORD);
        Path config = file("""
                config.providers=file
                config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
                remote.log.metadata.manager.impl.prefix=ours.
                ours.store=memory
                ours.memory.url=there
                ours.memory.password=${file:%s:pw}
                """.formatted(directory.resolve("secrets.properties")));

        assertThat(shell.run("state", "--config", config.toString()).exits(0).err())
                .isEmpty();
    }

    /** Strimzi declares providers in each broker's file whose classes only its image has. */
    @Test
    void onlyTheProvidersOfTheStoresSettingsAreLoaded() throws IOException {
        shell.provider.schemaVersion = 2;
        Files.writeString(directory.resolve("store.properties"), "url=there");
        Path config = file("""
                node.id=0
                config.providers=file,secrets
                config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
                config.providers.secrets.class=io.strimzi.kafka.KubernetesSecretConfigProvider
                ssl.keystore.password=${secrets:kafka/tls:password}
                rlmm.config.remote.log.metadata.common.client.ssl.keystore.password=${secrets:kafka/tls:password}
                rlmm.config.store=memory
                rlmm.config.memory.url=${file:%s:url}
                rlmm.config.memory.password=${secrets:kafka/db:password}
                """.formatted(directory.resolve("store.properties")));

        shell.run("state", "--config", config.toString()).exits(0);

        shell.environment.clear();
        assertThat(shell.run("state", "--config", config.toString()).exits(2).err())
                .contains("memory.password", "'secrets'", "lib")
                .doesNotContain("kafka/db");
    }

    @Test
    void spacesAfterTheStoresNameAreIgnoredAsBrokersDo() throws IOException {
        shell.provider.schemaVersion = 2;
        Path config = file("store=memory \nmemory.url=there\n");

        shell.run("state", "--config", config.toString()).exits(0);
    }

    /** The JVM turns each byte that the locale does not know into U+FFFD. */
    @Test
    void aPasswordThatTheLocaleHasGarbledIsRefusedWithTheCause() throws IOException {
        shell.environment.put("SHELFMARK_PASSWORD", "Schl\uFFFD\uFFFDssel");
        Path config = file("store=memory\nmemory.url=there\n");

        assertThat(shell.run("state", "--config", config.toString()).exits(2).err())
                .contains("SHELFMARK_PASSWORD", "LC_ALL=C.UTF-8", "--password-file")
                .doesNotContain("ssel");
    }

    @Test
    void placeholdersOfAProviderThatTheFileLacksAreRefusedByName() throws IOException {
        shell.environment.clear();
        Path config = file("""
                store=memory
                memory.url=there
                memory.password=${file:/run/secrets/shelfmark:password}
                """);

        assertThat(shell.run("state", "--config", config.toString()).exits(2).err())
                .contains("memory.password", "config.providers.file.class")
                .doesNotContain("/run/secrets");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void aByteOrderMarkIsSkipped(String encoding) throws IOException {
        shell.provider.schemaVersion = 2;
        Charset charset = Charset.forName(encoding);
        Path config = Files.writeString(directory.resolve("marked"), "\uFEFFstore=memory\r\nmemory.url=there", charset);
        Path secret = Files.writeString(directory.resolve("secret"), "\uFEFF" + Shell.PASSWORD + "\r\n", charset);

        shell.run("state --config " + config + " --password-file " + secret).exits(0);
    }

    /** As of a secret that was not mounted yet: an empty password would be sent in place of the file's own. */
    @ParameterizedTest
    @ValueSource(strings = {"", "\n", "  \nsecond line\n"})
    void aPasswordFileWithoutAPasswordIsRefused(String content) throws IOException {
        Path secret = Files.writeString(directory.resolve("secret"), content);

        assertThat(shell.runConfigured("state", "--password-file", secret.toString())
                        .exits(2)
                        .err())
                .contains(secret.toString(), "first line is empty");
    }

    /** As of 'SHELFMARK_PASSWORD=$NOT_SET shelfmark ...'. */
    @Test
    void anEmptyVariableIsNoPassword() throws IOException {
        shell.provider.schemaVersion = 2;
        shell.environment.put("SHELFMARK_PASSWORD", "");
        Path config = file("""
                store=memory
                memory.url=there
                memory.password=%s
                """.formatted(Shell.PASSWORD));

        assertThat(shell.run("state", "--config", config.toString()).exits(0).err())
                .isEmpty();
    }
}
