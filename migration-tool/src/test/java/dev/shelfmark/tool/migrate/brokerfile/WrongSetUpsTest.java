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
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Each wrong login is named before a broker is restarted. PostgreSQL is real. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
@Tag("integration")
final class WrongSetUpsTest {

    private static final String URL = "rlmm.config.jdbc.url";
    private static final String PASSWORD_FILE = "rlmm.config.jdbc.password.file";

    @AutoClose
    private final PostgresServer server = PostgresServer.startOwn();

    private final Path directory;

    WrongSetUpsTest(@TempDir Path directory) {
        this.directory = directory;
    }

    /** Creates the databases {@code imported}, {@code roles_only} and {@code bare}. */
    @BeforeAll
    void prepare() throws IOException {
        server.execute(
                "postgres",
                "create role admin login createrole password 'admin'; create role nobody login password 'nobody'");
        for (String database : List.of("imported", "roles_only", "bare")) {
            server.createDatabase(database, "admin");
        }
        Files.writeString(directory.resolve("wrong.password"), "wrong");
        // The guide's rehearsal, which comes before any role or table exists.
        assertThat(new SetUp()
                        .asAdministrator()
                        .migrate("--dry-run --create-roles " + directory.resolve("passwords"))
                        .exits(0)
                        .err())
                .contains("pending: create the role shelfmark_owner", ": no obstacles,");
        assertThat(directory.resolve("passwords")).doesNotExist();
        String asAdministrator =
                "--import-only --skipped-events " + directory.resolve("skipped") + " --create-roles " + directory;
        assertThat(new SetUp()
                        .asAdministrator()
                        .migrate(asAdministrator)
                        .exits(0)
                        .out())
                .contains(URL + "=" + server.url("imported"), "rlmm.config.jdbc.user=shelfmark_broker");
        // As roles.sql leaves a database that is meant to share the roles.
        server.execute("roles_only", "create schema shelfmark authorization shelfmark_owner");
        new SetUp().asAdministrator().in("roles_only").migrate(asAdministrator).exits(0);
        server.execute(
                "roles_only",
                "drop owned by shelfmark_owner cascade; create schema shelfmark authorization shelfmark_owner;"
                        + " create schema shelfmark_audit authorization shelfmark_owner");
    }

    Stream<Arguments> wrongLoginsOfBrokers() {
        return Stream.of(
                wrong(
                        "password",
                        s -> s.broker.put(PASSWORD_FILE, directory + "/wrong.password"),
                        "password authentication failed"),
                wrong("password file", s -> s.broker.put(PASSWORD_FILE, directory + "/none"), directory + "/none"),
                wrong("URL", s -> s.broker.put(URL, server.url("importd")), "database \"importd\" does not exist"),
                wrong("schema", s -> s.broker.put("rlmm.config.jdbc.schema", "shelfmrak"), "found no catalogue"),
                wrong("grants", s -> s.brokerAs("nobody"), "permission denied for schema shelfmark"),
                wrong(
                        "auditor",
                        s -> s.broker.putAll(Map.of(
                                "rlmm.config.jdbc.user",
                                "shelfmark_auditor",
                                PASSWORD_FILE,
                                directory + "/shelfmark_auditor.password")),
                        "may only read"));
    }

    Stream<Arguments> wrongLoginsOfTheOwner() {
        return Stream.of(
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
                        "ACL",
                        s -> s.shell.brokers.denied.add(AclOperation.WRITE),
                        "lacks Write on the topic __remote_log_metadata"));
    }

    private static Arguments wrong(String name, Consumer<SetUp> mistake, String message) {
        return argumentSet(name, mistake, message);
    }

    @ParameterizedTest
    @MethodSource("wrongLoginsOfBrokers")
    void checkBrokerNamesTheMistake(Consumer<SetUp> mistake, String message) throws IOException {
        SetUp setUp = new SetUp();
        mistake.accept(setUp);

        assertThat(setUp.checkBroker().exits(1).terminal()).containsIgnoringWhitespaces(message, ": 1 obstacle,");
    }

    @ParameterizedTest
    @MethodSource("wrongLoginsOfTheOwner")
    void aDryRunNamesTheMistake(Consumer<SetUp> mistake, String message) throws IOException {
        SetUp setUp = new SetUp();
        mistake.accept(setUp);

        assertThat(setUp.migrate("--dry-run").exits(1).terminal())
                .containsIgnoringWhitespaces(message, ": 1 obstacle,");
    }

    @Test
    void migrateRestoresTheGrantsOfANamedRole() throws IOException {
        SetUp setUp = new SetUp();
        server.execute("imported", "revoke delete on shelfmark.segment from shelfmark_broker");
        assertThat(setUp.checkBroker().exits(1).out()).containsIgnoringWhitespaces("lacks delete on segment");
        setUp.owner.put("jdbc.grant.broker", "shelfmark_broker");
        assertThat(setUp.migrate("--dry-run").err()).contains("shelfmark_broker (delete on shelfmark.segment)");

        setUp.migrate("--import-only --skipped-events " + directory.resolve("skipped"))
                .exits(0);

        assertThat(setUp.checkBroker().exits(0).err()).contains("the login may write");
    }

    /** The right files for the database {@code imported}. */
    final class SetUp {
        final Shell shell = new Shell(Files.createTempDirectory(directory, "shell"));
        final BrokerMachine machine = new BrokerMachine(directory, shell);
        final Map<String, String> owner = new TreeMap<>(Map.of("store", "jdbc"));
        final Map<String, String> broker = machine.settings;

        SetUp() throws IOException {
            shell.environment.clear();
            ServiceLoader.load(StoreProvider.class).forEach(shell.providers::add);
            shell.brokers.metadataTopic().create(3, (short) 1);
            broker.remove("rlmm.config.memory.url");
            broker.put(BrokerInstructions.CLASS_PATH, machine.plugin("dev.shelfmark.jdbc.JdbcStoreProvider"));
            broker.put("rlmm.config.store", "jdbc");
            broker.put("rlmm.config.jdbc.user", "shelfmark_broker");
            broker.put(PASSWORD_FILE, directory + "/shelfmark_broker.password");
            in("imported").ownerAs("shelfmark_owner");
        }

        SetUp in(String database) {
            owner.put("jdbc.url", server.url(database));
            broker.put(URL, server.url(database));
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

        Result checkBroker() throws IOException {
            return shell.run("check-broker " + machine.file());
        }

        Result migrate(String options) throws IOException {
            Path file = Files.write(
                    directory.resolve("owner.properties"),
                    owner.entrySet().stream().map(Object::toString).toList());
            return shell.run("migrate --bootstrap-server b:1 --config " + file + " " + options);
        }
    }
}
