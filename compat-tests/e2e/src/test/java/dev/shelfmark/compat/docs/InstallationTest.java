package dev.shelfmark.compat.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.jdbc.schema.BrokerLogin;
import dev.shelfmark.servers.LocalPostgres;
import dev.shelfmark.servers.PgBouncer;
import dev.shelfmark.servers.PostgresPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The installation and the SQL of docs/guides/postgresql.md need no superuser, on the oldest and the newest PostgreSQL. */
@Tag("integration")
final class InstallationTest {

    /** How the command, psql and the loggers label a warning, in upper or lower case. */
    private static final String WARNING_LABEL = "warn";

    private static final String ROLES = "psql -d %s -c 'set shelfmark.share_roles = on' -f sql/roles.sql";

    @ParameterizedTest
    @MethodSource("dev.shelfmark.servers.PostgresPrograms#oldestAndDefault")
    void worksWithoutASuperuser(Path programs, @TempDir Path directory) throws IOException {
        try (Installation installation = new Installation(programs, directory)) {
            installation.server().execute("postgres", "alter role admin set log_statement = 'all'");
            String printed = installation.install();
            assertThat(printed).contains(Installation.CLUSTER).doesNotContain(BrokerLogin.ADVICE);
            thePrintedBlockIsThatOfThePage(printed, installation.server());
            onlyTheirFilesHoldThePasswords(installation, printed, directory);
            installation.shell("bin/shelfmark state --brokers --config owner.properties", "");
            publicSchemaIsLeftAlone(installation.server(), printed);
            assertThatThrownBy(() -> installation.createDatabaseAndRoles("by_hand"))
                    .hasMessageContaining("is already used in the database kafka");
            aSecondInstallationCannotTouchTheFirst(installation);
            theSqlOfThePageWorks(installation);
            anErrorStopsTheScriptAndChangesNothing(installation);
            aHardenedDatabaseAdmitsTheRoles(installation);
        }
    }

    @Test
    void worksWithASingleLogin(@TempDir Path directory) throws IOException {
        try (Installation installation = new Installation(PostgresPrograms.find(), directory)) {
            installation.server().createRole("app", Installation.PASSWORD);
            installation.server().execute("postgres", "create database app owner app");
            Files.writeString(directory.resolve("app.password"), Installation.PASSWORD);
            // The usual role belongs to another catalogue on the same server, and has no privileges in this one.
            installation.server().createRole("shelfmark_broker", Installation.PASSWORD);

            assertThat(installation.install("## A database with a single login"))
                    .contains("rlmm.config.jdbc.user=app\n", "no role for brokers");

            installation.server().createRole("brokers", Installation.PASSWORD);
            String separated = installation.shell("""
                    echo jdbc.grant.broker=brokers >> owner.properties
                    bin/shelfmark upgrade-schema --config owner.properties
                    psql -d app -U brokers -c 'select from shelfmark.segment'
                    """, "");
            assertThat(separated).contains("privileges of a broker: brokers");
        }
    }

    @Tag("long-commands")
    @ParameterizedTest
    @EnumSource
    void worksBehindPgBouncer(PgBouncer.Mode mode, @TempDir Path directory) throws IOException {
        PgBouncer.abortIfMissing();
        try (Installation installation = new Installation(PostgresPrograms.find(), directory);
                PgBouncer pooler = installation.startPooler(mode)) {
            assertThat(installation.install()).contains(Installation.CLUSTER).doesNotContainIgnoringCase(WARNING_LABEL);
            assertThat(installation.shell("cat owner.properties", "")).contains(":" + pooler.port() + "/");
        }
    }

    @Test
    void everybodyCanReadWhatIsInstalledUnderAStrictUmask(@TempDir Path directory) throws IOException {
        try (Installation installation = new Installation(PostgresPrograms.find(), directory)) {
            // Like the real archives, these have no entries for some directories, which tar then creates with the
            // umask.
            installation.shell("""
                    (umask 022; mkdir -p machine/{opt,usr/bin,etc} top/{bin,distribution/observability})
                    files='top/bin/shelfmark top/distribution/observability/jmx-exporter.yml'
                    touch $files db-ca.pem jmx_prometheus_javaagent-1.jar
                    for name in 1 jdbc-1 dynamodb-1; do tar czf shelfmark-$name.tar.gz $files; done
                    """, "");
            for (String step : guide("install.md", "## 1. ").subList(0, 3)) {
                installation.shell(step, "");
            }
            installation.shell(guide("dynamodb.md", "**3. Configure").get(0), "");
            installation.shell(
                    guide("monitoring.md", "## Export the brokers' metrics").get(0), "");

            assertThat(directory.resolve("machine/usr/bin/shelfmark")).isRegularFile();
            assertThat(installation.shell("find machine ! -perm -o=r -o -type d ! -perm -o=x", ""))
                    .as("what other users cannot read")
                    .isEmpty();
        }
    }

    @ParameterizedTest
    @MethodSource("dev.shelfmark.servers.PostgresPrograms#oldestAndDefault")
    void aDashboardLeavesConnectionsForTheDumpAndTheChecks(Path programs, @TempDir Path directory)
            throws IOException, SQLException {
        List<Connection> idle = new ArrayList<>();
        try (Installation installation = new Installation(programs, directory)) {
            installation.choosePasswords();
            installation.install();
            installation.shell(
                    guide("postgresql.md", "### A login for dashboards").get(0), Installation.PASSWORD);
            installation.shell("psql -d kafka -U dashboard -c 'table shelfmark_audit.segments'", "");

            assertThatThrownBy(() -> {
                        while (true) {
                            idle.add(DriverManager.getConnection(
                                    installation.server().url("kafka"), "dashboard", Installation.PASSWORD));
                        }
                    })
                    .hasMessageContaining("too many connections for role");

            installation.shell(guide("lifecycle.md", "## Back up the catalogue").get(0), "");
            assertThat(installation.shell(
                            "SHELFMARK_PASSWORD=$PGPASSWORD shelfmark state --user shelfmark_auditor"
                                    + " --config owner.properties --bootstrap-server none",
                            ""))
                    .contains("ready");
        } finally {
            for (Connection connection : idle) {
                connection.close();
            }
        }
    }

    private static List<String> guide(String page, String after) {
        return Installation.blocksAfter(
                Pages.read(Pages.ROOT.resolve("docs/guides").resolve(page)), after);
    }

    @Test
    void theRolesCanBeCreatedByHand(@TempDir Path directory) throws IOException {
        try (Installation installation = new Installation(PostgresPrograms.find(), directory)) {
            installation.createDatabaseAndRoles("by_hand");
            installation.shell("psql -d by_hand -U shelfmark_owner -c 'create table shelfmark.mine ()'", "");
        }
    }

    private static void aSecondInstallationCannotTouchTheFirst(Installation installation) throws IOException {
        String page = Pages.read(Pages.ROOT.resolve("docs/guides/postgresql.md"));
        String step = Installation.blocksAfter(page, "### Several catalogues")
                .get(0)
                .replaceAll("\\?sslmode=.*", "")
                .replace("shelfmark init", "shelfmark init --no-broker-check --cluster staging");
        assertThatThrownBy(() -> installation.shell(step.replace("jdbc.role.prefix", "#"), Installation.PASSWORD))
                .hasMessageContainingAll("is already used in the database kafka", "set jdbc.role.prefix");

        assertThat(installation.shell(
                        "dropdb staging\n" + step + "bin/shelfmark state --config staging.properties",
                        Installation.PASSWORD))
                .contains("rlmm.config.jdbc.user=shelfmark_staging_broker");
        for (String role : List.of("owner", "broker", "auditor")) {
            String read = "PGPASSWORD=$(cat passwords/%1$s.password) psql -d %2$s -U %1$s -c 'table shelfmark.segment'";
            installation.shell(read.formatted("shelfmark_staging_" + role, "staging"), "");
            assertThatThrownBy(() -> installation.shell(read.formatted("shelfmark_staging_" + role, "kafka"), ""))
                    .hasMessageContaining("permission denied for schema shelfmark");
        }

        // A catalogue that shares its roles can be moved to such a database.
        installation.shell("""
                pg_dump -d kafka -n shelfmark -n shelfmark_audit -Fc -f shared.dump
                createdb apart
                psql -d apart -c 'set shelfmark.role_prefix = shelfmark_apart' -f sql/roles.sql -c '\\password shelfmark_apart_owner'
                pg_restore -d apart -U shelfmark_apart_owner -n shelfmark -n shelfmark_audit -1 --no-owner --no-privileges shared.dump
                sed 's,/kafka$,/apart,' owner.properties > apart.properties
                SHELFMARK_PASSWORD=$PGPASSWORD bin/shelfmark upgrade-schema --user shelfmark_apart_owner --config apart.properties
                """, Installation.PASSWORD);
        assertThat(
                        installation.psql(
                                "apart",
                                "select rolname from pg_roles where rolname like '%broker' and has_table_privilege(rolname, 'shelfmark.segment', 'update')"))
                .isEqualTo("shelfmark_apart_broker\n");
    }

    private static void thePrintedBlockIsThatOfThePage(String printed, LocalPostgres server) {
        String page = Pages.read(Pages.ROOT.resolve("docs/guides/install.md"));
        String block = page.substring(page.indexOf("```properties", page.indexOf("## 3. ")))
                .split("```(properties\\n)?", -1)[1];
        assertThat(printed)
                .contains(block.replaceAll("\\?sslmode=.*", "")
                        .replace("db.example.com:5432", server.host() + ":" + server.port()));
    }

    private static void onlyTheirFilesHoldThePasswords(Installation installation, String printed, Path directory)
            throws IOException {
        String serverLog = Files.readString(installation.server().log());
        assertThat(serverLog).contains("alter role shelfmark_broker password 'SCRAM-SHA-256$");
        for (String role : List.of("shelfmark_broker", "shelfmark_auditor", "shelfmark_owner")) {
            String password = Files.readString(directory.resolve("passwords/" + role + ".password"))
                    .strip();
            assertThat(printed + serverLog).doesNotContain(password);
            installation.shell(
                    "PGPASSWORD=" + password + " psql -d kafka -U " + role + " -c 'select from shelfmark.segment'", "");
        }
    }

    /** Up to PostgreSQL 14, every role may create objects in the schema public, and other applications may rely on that. */
    private static void publicSchemaIsLeftAlone(LocalPostgres server, String printed) {
        String isOpen = "select has_schema_privilege('public', 'public', 'create')";
        assertThat(server.query("kafka", isOpen)).isEqualTo(server.query("postgres", isOpen));
        assertThat(printed).doesNotContain("schema public");
    }

    private static void theSqlOfThePageWorks(Installation installation) throws IOException {
        String page = Pages.read(Pages.ROOT.resolve("docs/guides/postgresql.md"));
        installation.psql("kafka", "create role readers");
        installation.psql("kafka", Installation.blocksAfter(page, "## Roles").get(0));
        installation.psql(
                "kafka", Installation.blocksAfter(page, "### PgBouncer").get(0));
        // A grant that has no effect only warns.
        assertThat(installation.psql(
                        "kafka", "select has_table_privilege('readers', 'shelfmark_audit.segments', 'select')"))
                .isEqualTo("t\n");
    }

    private static void anErrorStopsTheScriptAndChangesNothing(Installation installation) throws IOException {
        installation.shell("createdb taken", "");
        installation.psql("taken", "create schema shelfmark_audit");
        assertThatThrownBy(() -> installation.shell(ROLES.formatted("taken"), ""))
                .hasMessageContaining("the schema shelfmark_audit exists and belongs to admin");
        assertThat(installation.psql("taken", "select to_regnamespace('shelfmark') is null"))
                .isEqualTo("t\n");
    }

    private static void aHardenedDatabaseAdmitsTheRoles(Installation installation) throws IOException {
        installation.shell("createdb hardened", "");
        installation.psql("hardened", "revoke all on database hardened from public");
        installation.server().execute("hardened", "drop schema public");
        installation.shell(ROLES.formatted("hardened"), "");
        installation.shell(
                "PGPASSWORD=$(cat passwords/shelfmark_broker.password) psql -d hardened -U shelfmark_broker -c 'select 1'",
                "");
    }
}
