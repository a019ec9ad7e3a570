package dev.shelfmark.tool.migrate.brokerfile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import dev.shelfmark.servers.PostgresServer;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Each wrong set-up is named before a broker is restarted. PostgreSQL is real, and the check runs on the broker's machine. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
@Tag("integration")
final class WrongSetUpsTest {

    private static final String CLASS_PATH = "remote.log.metadata.manager.class.path";
    private static final String LISTENER = "remote.log.metadata.manager.listener.name";
    private static final String PARTITIONS = "rlmm.config.remote.log.metadata.topic.num.partitions";
    private static final String PROTOCOL = "rlmm.config.remote.log.metadata.common.client.security.protocol";
    private static final String URL = "rlmm.config.jdbc.url";
    private static final String PASSWORD_FILE = "rlmm.config.jdbc.password.file";

    /** A file of Linux that belongs to root, and that not even root may read. */
    private static final String FORBIDDEN = "/proc/sys/vm/drop_caches";

    @AutoClose
    private final PostgresServer server = PostgresServer.startOwn();

    private final Path directory;

    WrongSetUpsTest(@TempDir Path directory) {
        this.directory = directory;
    }

    /** Creates the databases {@code imported}, {@code other} (a second catalogue), {@code roles_only} and {@code bare}. */
    @BeforeAll
    void prepare() throws IOException {
        server.execute(
                "postgres",
                "create role admin login createrole password 'admin'; create role nobody login password 'nobody'");
        for (String database : List.of("imported", "other", "roles_only", "bare")) {
            server.createDatabase(database, "admin");
        }
        Files.writeString(directory.resolve("meta.properties"), "node.id=1");
        Files.writeString(directory.resolve("wrong.password"), "wrong");
        plugin("jdbc", "dev/shelfmark/jdbc/JdbcStoreProvider.class");
        plugin("dynamodb", "dev/shelfmark/dynamodb/DynamoDbStoreProvider.class");
        String asAdministrator =
                "--import-only --skipped-events " + directory.resolve("skipped") + " --create-roles " + directory;
        assertThat(new SetUp()
                        .asAdministrator()
                        .migrate(asAdministrator)
                        .exits(0)
                        .out())
                .contains(URL + "=" + server.url("imported"), "rlmm.config.jdbc.user=shelfmark_broker");
        for (String database : List.of("other", "roles_only")) {
            // As roles.sql leaves a database that is meant to share the roles.
            server.execute(database, "create schema shelfmark authorization shelfmark_owner");
            new SetUp().asAdministrator().in(database).migrate(asAdministrator).exits(0);
        }
        server.execute("other", "update shelfmark.cluster set changed_at = now()");
        server.execute(
                "roles_only",
                "drop owned by shelfmark_owner cascade; create schema shelfmark authorization shelfmark_owner;"
                        + " create schema shelfmark_audit authorization shelfmark_owner");
    }

    private void plugin(String store, String provider) throws IOException {
        Path jar = Files.createDirectory(directory.resolve(store)).resolve("plugin.jar");
        try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar))) {
            out.putNextEntry(new JarEntry("dev/shelfmark/CatalogueRemoteLogMetadataManager.class"));
            out.putNextEntry(new JarEntry(provider));
        }
        TrustedFilesTest.chmod(jar, "644");
        TrustedFilesTest.chmod(directory.resolve(store), "755");
    }

    Stream<Arguments> wrongSetUps() {
        return Stream.of(
                wrong(
                        "password",
                        s -> s.broker.put(PASSWORD_FILE, directory + "/wrong.password"),
                        "password authentication failed"),
                wrong(
                        "password before the schema exists",
                        s -> s.in("roles_only").broker.put(PASSWORD_FILE, directory + "/wrong.password"),
                        "password authentication failed"),
                wrong(
                        "password file",
                        s -> s.broker.put(PASSWORD_FILE, directory + "/none"),
                        "/none (jdbc.password.file), which does not exist"),
                wrong("URL", s -> s.broker.put(URL, server.url("importd")), "database \"importd\" does not exist"),
                wrong("another catalogue", s -> s.broker.put(URL, server.url("other")), "would use another catalogue"),
                wrong("schema", s -> s.broker.put("rlmm.config.jdbc.schema", "shelfmrak"), "found no catalogue"),
                wrong("grants", s -> s.brokerAs("nobody"), "permission denied for schema shelfmark"),
                wrong(
                        "misspelt role",
                        s -> s.owner.put("jdbc.grant.broker", "shelfmark_brokr"),
                        "the role shelfmark_brokr, which does not exist"),
                wrong("roles.sql not run", s -> s.in("bare"), "roles.sql was not run in the database bare"),
                wrong(
                        "broker's login as the owner's",
                        s -> s.in("roles_only").ownerAs("shelfmark_broker"),
                        "shelfmark_broker may not create tables"),
                wrong(
                        "class name",
                        s -> s.broker.put(BrokerInstructions.CLASS_NAME, "dev.shelfmark.Catalog"),
                        "class.name is dev.shelfmark.Catalog."),
                wrong(
                        "class path without *",
                        s -> s.broker.put(CLASS_PATH, directory + "/jdbc"),
                        "does not contain the plugin"),
                wrong(
                        "another store's plugin",
                        s -> s.broker.put(CLASS_PATH, directory + "/dynamodb/*"),
                        "for the store jdbc"),
                wrong(
                        "misspelt key",
                        s -> s.broker.put("rlmm.config.jdbc.usr", "x"),
                        "closest known setting is rlmm.config.jdbc.user"),
                wrong("unprefixed key", s -> s.broker.put("cache.max.segments", "5000"), "Add the prefix rlmm.config."),
                wrong(
                        "invalid value",
                        s -> s.broker.put("rlmm.config.write.threads", "0"),
                        "write.threads: Value must be at least 1"),
                wrong(
                        "state directory inside a log directory",
                        s -> s.broker.put("rlmm.config.state.directory", directory + "/state"),
                        "is inside the log directory"),
                wrong(
                        "tiering off",
                        s -> s.broker.remove("remote.log.storage.system.enable"),
                        "system.enable is not true"),
                wrong("no listener", s -> s.broker.remove(LISTENER), "listener.name is not set"),
                wrong(
                        "another listener",
                        s -> s.broker.put(LISTENER, "CLIENTS"),
                        "is CLIENTS, but broker 1 runs with INTERNAL"),
                wrong("manager's login dropped", s -> s.broker.remove(PROTOCOL), PROTOCOL + " is missing"),
                wrong(
                        "partition count",
                        s -> s.broker.remove(PARTITIONS),
                        "expects 50 partitions in __remote_log_metadata, which has 3"),
                wrong(
                        "ACL",
                        s -> s.shell.brokers.denied.add(AclOperation.WRITE),
                        "lacks Write on the topic __remote_log_metadata"));
    }

    private static Arguments wrong(String name, Consumer<SetUp> mistake, String message) {
        return argumentSet(name, mistake, message);
    }

    @ParameterizedTest
    @MethodSource("wrongSetUps")
    void theCheckNamesTheMistake(Consumer<SetUp> mistake, String message) throws IOException {
        SetUp setUp = new SetUp();
        mistake.accept(setUp);

        assertThat(setUp.check(1)).contains(message, ": 1 obstacle,");
    }

    @Test
    void aRightSetUpPassesBeforeAndAfterTheImport() throws IOException {
        assertThat(new SetUp().check(0)).doesNotContain("server.properties");
        assertThat(new SetUp().in("roles_only").check(0)).contains("its privileges cannot be tested");
    }

    @Test
    void theAdvisedCommandTestsALoginThatTheMigrationLeavesAlone() throws IOException {
        SetUp setUp = new SetUp();
        Path file = TrustedFilesTest.chmod(setUp.brokerFile(), "664");
        String advised = setUp.migrate("--dry-run --broker-config " + file)
                .exits(0)
                .out()
                .replaceFirst("(?s).*\n +sudo -u kafka shelfmark ([^\n]*).*", "$1");
        Result own = setUp.shell.run("state --config " + directory.resolve("owner.properties"));
        Files.delete(directory.resolve("owner.properties"));

        assertThat(setUp.shell.run(advised).exits(0).out())
                .contains(Shell.CLUSTER)
                .isEqualTo(own.out());

        setUp.broker.put(PASSWORD_FILE, directory + "/wrong.password");
        setUp.brokerFile();
        assertThat(setUp.shell.run(advised).exits(3).err()).contains("password authentication failed");
    }

    @Test
    void awayFromTheBrokerAMissingFileIsOnlyAWarning() throws IOException {
        SetUp setUp = new SetUp();
        setUp.broker.putAll(
                Map.of("log.dirs", "/nowhere", CLASS_PATH, "/nowhere/*", PASSWORD_FILE, "/nowhere/password"));

        assertThat(setUp.check(0)).contains("/nowhere/*", "/nowhere/password", "run this check on the broker");
    }

    @Test
    void theFilesOfSeveralBrokersAreChecked() throws IOException {
        SetUp setUp = new SetUp();
        Path first = Files.move(setUp.brokerFile(), directory.resolve("first.properties"));
        setUp.broker.remove(LISTENER);
        // This machine is broker 1, so it need not have the password file of broker 2.
        setUp.broker.putAll(Map.of("node.id", "2", PASSWORD_FILE, "/nowhere/password"));
        Path second = setUp.brokerFile();
        String files = " --broker-config " + first + " " + second;

        assertThat(setUp.migrate("--dry-run" + files).exits(1).terminal().replaceAll("\\s+", " "))
                .contains(second + ": " + LISTENER + " is not set", second + ": on this machine", ": 1 obstacle,")
                .doesNotContain(first.toString());
        assertThat(setUp.migrate("--yes --wait 0s" + files).exits(1).err())
                .contains("do not restart any broker with " + second + ". Correct");
    }

    /** Only root can give a file to another user. {@code UnixUserTest} has the rules, for any user. */
    @Test
    @EnabledIfSystemProperty(named = "user.name", matches = "root")
    void aFileThatOnlyRootCanReadIsNamed(@TempDir Path machine) throws IOException {
        UserPrincipal kafka =
                machine.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody");
        Files.setOwner(machine, kafka);
        Files.setOwner(Files.writeString(machine.resolve("meta.properties"), "node.id=1"), kafka);
        Path jar = Files.copy(directory.resolve("jdbc/plugin.jar"), machine.resolve("plugin.jar"));
        Files.setPosixFilePermissions(jar, PosixFilePermissions.fromString("rw-r--r--"));
        Path password = Files.copy(directory.resolve("shelfmark_broker.password"), machine.resolve("password"));
        SetUp setUp = new SetUp();
        setUp.broker.putAll(
                Map.of("log.dirs", machine.toString(), CLASS_PATH, machine + "/*", PASSWORD_FILE, password.toString()));

        assertThat(setUp.check(1)).contains("runs as the user nobody, who cannot read " + password, ": 1 obstacle,");

        Files.setOwner(password, kafka);
        setUp.check(0);

        Files.setPosixFilePermissions(jar, PosixFilePermissions.fromString("rw-------"));
        assertThat(setUp.check(1)).contains("who cannot read " + jar);
    }

    /** With umask 027, {@code sudo mkdir} gives the first permissions. The second hide the jars' names from Kafka. */
    @ParameterizedTest
    @CsvSource({"rwxr-x---", "rwx--x--x"})
    @EnabledIfSystemProperty(named = "user.name", matches = "root")
    void noRestartIsInvitedUntilKafkaCanReadThePlugin(String permissions, @TempDir Path machine) throws IOException {
        SetUp setUp = new SetUp().on(machine);
        UserPrincipal kafka =
                machine.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody");
        Path meta = Files.setOwner(machine.resolve("logs/meta.properties"), kafka);
        Files.setAttribute(meta, "unix:gid", 65534);
        Path plugin =
                Files.setPosixFilePermissions(machine.resolve("plugin"), PosixFilePermissions.fromString(permissions));
        setUp.shell.brokers.settings.put(1, Map.of(BrokerInstructions.CLASS_NAME, "KafkasOwnManager"));
        String options = "--yes --wait 0s --broker-config " + setUp.brokerFile();

        Result refused = setUp.migrate(options).exits(1);
        assertThat(refused.nextSteps()).isEmpty();
        assertThat(refused.err())
                .containsIgnoringWhitespaces("the broker runs as the user nobody, who cannot read " + plugin);

        Files.setPosixFilePermissions(plugin, PosixFilePermissions.fromString("rwxr-xr-x"));
        assertThat(setUp.migrate(options).nextSteps()).anyMatch(step -> step.contains("restart the next broker"));
    }

    @ParameterizedTest
    @CsvSource({
        "secrets/password, secrets/password",
        "secrets/ca.pem, secrets/ca.pem",
        "plugin/plugin.jar, " + FORBIDDEN
    })
    @EnabledOnOs(OS.LINUX)
    void whatTheCommandCannotReadIsNotBlamedOnTheBroker(String name, String reported, @TempDir Path machine)
            throws IOException {
        SetUp setUp = new SetUp().on(machine);
        setUp.broker.put(URL, server.url("imported") + "?sslrootcert=" + machine.resolve("secrets/ca.pem"));
        forbid(machine.resolve("logs/meta.properties"));
        forbid(machine.resolve(name));

        assertThat(setUp.check(1))
                .contains(
                        "this command runs as the user ada, who cannot read " + machine.resolve(reported),
                        ": 1 obstacle,");
        assertThat(setUp.migrate("--yes --wait 0s --broker-config " + setUp.brokerFile())
                        .exits(1)
                        .nextSteps())
                .isEmpty();
    }

    private static void forbid(Path file) throws IOException {
        Files.deleteIfExists(file);
        Files.createSymbolicLink(file, Path.of(FORBIDDEN));
    }

    /** No directory is closed to root. */
    @ParameterizedTest
    @CsvSource({"secrets, 1", "plugin, 1", "logs, 0"})
    @EnabledOnOs(OS.LINUX)
    @DisabledIfSystemProperty(named = "user.name", matches = "root")
    void aClosedDirectoryIsNotTakenForAnEmptyOne(String name, int exitCode, @TempDir Path machine) throws IOException {
        SetUp setUp = new SetUp().on(machine);
        forbid(machine.resolve("logs/meta.properties"));
        Path closed =
                Files.setPosixFilePermissions(machine.resolve(name), PosixFilePermissions.fromString("---------"));

        assertThat(setUp.check(exitCode)).contains("this command runs as the user ada, who cannot read " + closed);
    }

    @Test
    void migrateRestoresTheGrantsOfANamedRoleAndAdvisesNoRestartWithAWrongFile() throws IOException {
        server.execute("imported", "revoke delete on shelfmark.segment from shelfmark_broker");
        assertThat(new SetUp().check(1)).contains("lacks delete on segment");
        SetUp setUp = new SetUp();
        setUp.owner.put("jdbc.grant.broker", "shelfmark_broker");
        setUp.broker.remove(LISTENER);
        assertThat(setUp.migrate("--dry-run").err()).contains("shelfmark_broker (delete on shelfmark.segment)");

        Result refused = setUp.migrate("--yes --wait 0s --broker-config " + setUp.brokerFile())
                .exits(1);
        assertThat(refused.err()).contains("do not restart any broker with");
        assertThat(refused.nextSteps()).isEmpty();
        assertThat(refused.out()).isEmpty();
        new SetUp().check(0);
    }

    /** The right files for the database {@code imported}. */
    final class SetUp {
        final Shell shell = new Shell(Files.createTempDirectory(directory, "shell"));
        final Map<String, String> owner = new TreeMap<>(Map.of("store", "jdbc"));
        final Map<String, String> broker = new TreeMap<>();

        SetUp() throws IOException {
            shell.environment.clear();
            ServiceLoader.load(StoreProvider.class).forEach(shell.providers::add);
            shell.brokers.createMetadataTopic(3, (short) 1);
            shell.brokers.settings.put(1, Map.of(LISTENER, "INTERNAL", PROTOCOL, ""));
            broker.putAll(Map.of(
                    "node.id",
                    "1",
                    "log.dirs",
                    directory.toString(),
                    "remote.log.storage.system.enable",
                    "true",
                    BrokerInstructions.CLASS_NAME,
                    "dev.shelfmark.CatalogueRemoteLogMetadataManager",
                    CLASS_PATH,
                    directory + "/jdbc/*",
                    LISTENER,
                    "INTERNAL",
                    PARTITIONS,
                    "3",
                    PROTOCOL,
                    "SASL_SSL",
                    "rlmm.config.store",
                    "jdbc",
                    "rlmm.config.jdbc.user",
                    "shelfmark_broker"));
            broker.put(PASSWORD_FILE, directory + "/shelfmark_broker.password");
            in("imported").ownerAs("shelfmark_owner");
        }

        SetUp in(String database) {
            owner.put("jdbc.url", server.url(database));
            broker.put(URL, server.url(database));
            return this;
        }

        /** Moves the broker's logs, plugin and secrets into directories of those names, which everybody may read. */
        SetUp on(Path machine) throws IOException {
            Path logs = Files.createDirectory(machine.resolve("logs"));
            Path plugin = Files.createDirectory(machine.resolve("plugin"));
            Path password = Files.createDirectory(machine.resolve("secrets")).resolve("password");
            Files.copy(directory.resolve("meta.properties"), logs.resolve("meta.properties"));
            Files.copy(directory.resolve("jdbc/plugin.jar"), plugin.resolve("plugin.jar"));
            Files.copy(directory.resolve("shelfmark_broker.password"), password);
            try (Stream<Path> all = Files.walk(machine)) {
                for (Path each : all.toList()) {
                    Files.setPosixFilePermissions(each, PosixFilePermissions.fromString("rwxr-xr-x"));
                }
            }
            broker.putAll(
                    Map.of("log.dirs", logs.toString(), CLASS_PATH, plugin + "/*", PASSWORD_FILE, password.toString()));
            return this;
        }

        void ownerAs(String role) {
            owner.putAll(Map.of("jdbc.user", role, "jdbc.password.file", directory + "/" + role + ".password"));
        }

        SetUp asAdministrator() {
            owner.putAll(Map.of("jdbc.user", "admin", "jdbc.password", "admin"));
            return this;
        }

        void brokerAs(String role) {
            broker.putAll(Map.of("rlmm.config.jdbc.user", role, "rlmm.config.jdbc.password", role));
        }

        Path brokerFile() throws IOException {
            return TrustedFilesTest.chmod(write("server.properties", broker), "644");
        }

        String check(int exitCode) throws IOException {
            Result result = migrate("--dry-run --broker-config " + brokerFile());
            assertThat(result.exit()).as(result.terminal()).isEqualTo(exitCode);
            return result.terminal().replaceAll("\\s+", " ");
        }

        Result migrate(String options) throws IOException {
            return shell.run(
                    "migrate --bootstrap-server b:1 --config " + write("owner.properties", owner) + " " + options);
        }

        private Path write(String name, Map<String, String> settings) throws IOException {
            return Files.write(
                    directory.resolve(name),
                    settings.entrySet().stream().map(Object::toString).toList());
        }
    }
}
