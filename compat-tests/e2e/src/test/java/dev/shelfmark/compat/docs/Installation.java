package dev.shelfmark.compat.docs;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.servers.ChildProcess;
import dev.shelfmark.servers.LocalPostgres;
import dev.shelfmark.servers.PgBouncer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.condition.OS;

/**
 * Runs the commands of the pages with PostgreSQL's own programs, as they are written but for addresses and paths. The
 * administrator may create roles and databases and is no superuser, as on a managed service. The umask is 027, and
 * the test's own user stands in for root and for Kafka's user. The server has a certificate that signs itself.
 */
final class Installation implements AutoCloseable {

    /** The id of the cluster that the installation registers. */
    static final String CLUSTER = "CLUSTER";

    /** The password of the administrator, and of each role after {@link #choosePasswords}. */
    static final String PASSWORD = "installed";

    /** The file with which PostgreSQL's programs verify the server, whichever file a page names. */
    static final String CA = "ca.crt";

    private static final String PAGE = Pages.read(Pages.ROOT.resolve("docs/guides/install.md"));
    private static final Path ROLES =
            Pages.ROOT.resolve("jdbc-store/src/main/resources/dev/shelfmark/jdbc/schema/roles.sql");
    private static final Pattern BLOCK = Pattern.compile("(?s)```(?:sh|sql)\n(.*?)```");

    private final LocalPostgres server;
    private final Path directory;
    private int port;
    private String sslMode = "verify-full";

    /** Starts a server from a directory of programs, and makes {@code directory} look like the unpacked command. */
    Installation(Path programs, Path directory) throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        assumeTrue(
                System.getenv("CI") != null || (OS.LINUX.isCurrentOs() && Files.exists(programs.resolve("psql"))),
                "left out: needs Linux and an installed PostgreSQL with psql");
        this.directory = directory;
        Files.copy(ROLES, Files.createDirectory(directory.resolve("sql")).resolve("roles.sql"));
        Files.createSymbolicLink(
                Files.createDirectory(directory.resolve("bin")).resolve("shelfmark"),
                ShelfmarkCommand.launcher().toAbsolutePath());
        this.server = LocalPostgres.startTemporary(programs);
        this.port = server.port();
        server.execute("postgres", "create role admin login createrole createdb password '" + PASSWORD + "'");
        turnOnTls();
    }

    private void turnOnTls() throws IOException {
        server.stop();
        Path certificate = server.data().resolve("server.crt");
        createCertificate(server.data().resolve("server.key").toString(), certificate.toString());
        Files.copy(certificate, directory.resolve(CA));
        Files.writeString(server.data().resolve("postgresql.conf"), "ssl = on\n", StandardOpenOption.APPEND);
        server.start();
    }

    /** Writes a new key, and a certificate for the server's address. */
    void createCertificate(String keyFile, String certificateFile) throws IOException {
        shell(
                "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=%s -keyout '%s' -out '%s'"
                        .formatted(server.host(), keyFile, certificateFile),
                "");
    }

    /** Returns the blocks of shell commands and of SQL in a text. */
    static List<String> blocks(String text) {
        return BLOCK.matcher(text).results().map(block -> block.group(1)).toList();
    }

    /** Returns the blocks of a page from the first occurrence of a text on. */
    static List<String> blocksAfter(String page, String text) {
        return blocks(page.substring(page.indexOf(text)));
    }

    LocalPostgres server() {
        return server;
    }

    /** Starts a pooler without TLS, through which all further commands connect. */
    PgBouncer startPooler(PgBouncer.Mode mode) {
        PgBouncer pooler = new PgBouncer(
                server, mode, Map.of("admin", PASSWORD, "shelfmark_owner", PASSWORD, "shelfmark_broker", PASSWORD));
        port = pooler.port();
        sslMode = "disable";
        return pooler;
    }

    /** Lets the installation give each role {@link #PASSWORD} instead of a random one. */
    void choosePasswords() throws IOException {
        shell(
                "umask 077; mkdir passwords; for role in owner broker auditor; do echo " + PASSWORD
                        + " > passwords/shelfmark_$role.password; done",
                "");
    }

    /** Creates a database with the roles and without tables, as docs/guides/postgresql.md does by hand. */
    String createDatabaseAndRoles(String database) throws IOException {
        String page = Pages.read(Pages.ROOT.resolve("docs/guides/postgresql.md"));
        return shell(blocksAfter(page, "### Create the roles yourself").get(0).replace("kafka", database), PASSWORD);
    }

    /** Creates a database without tables that shares the roles of the installation, as docs/guides/postgresql.md does. */
    String createDatabaseWithTheSameRoles(String database) throws IOException {
        String page = Pages.read(Pages.ROOT.resolve("docs/guides/postgresql.md"));
        return shell(blocksAfter(page, "**If the new catalogue replaces").get(0).replace("kafka_new", database), "");
    }

    /** Runs step 2 of docs/guides/install.md, in its form for a cluster whose brokers do not run yet. */
    String install() throws IOException {
        return install("## 2. ");
    }

    /** Runs the first commands after a text in docs/guides/install.md, in their form for a cluster whose brokers do not run yet. */
    String install(String after) throws IOException {
        String step = blocksAfter(PAGE, after)
                .get(0)
                .replaceAll("\\?sslmode=.*", "")
                .replace("shelfmark init", "shelfmark init --no-broker-check --cluster " + CLUSTER);
        return shell(step, PASSWORD);
    }

    /** Runs SQL with psql, as the administrator. */
    String psql(String database, String sql) throws IOException {
        Path file = Files.writeString(Files.createTempFile(directory, "statements", ".sql"), sql);
        return shell("psql -At -v ON_ERROR_STOP=1 -d " + database + " -f " + file.getFileName(), "");
    }

    /**
     * Runs commands as the administrator, and returns what they printed.
     *
     * @param typed the answer to each prompt for a password
     * @throws IllegalStateException at the first command that fails
     */
    String shell(String commands, String typed) throws IOException {
        String address = server.host() + ":" + port;
        String here = commands.replace("PGHOST=db.example.com", "PGHOST=" + server.host())
                .replaceAll("db\\.example\\.com(:5432)?", address)
                .replace("new.example.com/kafka", address + "/moved")
                .replace("verify-full", sslMode)
                .replaceAll("(?i)(?<=sslrootcert=)[\\w/.-]+", CA)
                .replaceAll("sudo (-u kafka )?|-o kafka ", "")
                .replaceAll(" (?=/opt/|/usr/bin/|/etc/shelfmark/)", " ~/machine");
        // Without a terminal, psql reads a new password from its input.
        ProcessBuilder builder = new ProcessBuilder(
                        "setsid", "-w", "sh", "-c", "umask 027; yes \"$0\" 2> /dev/null | bash -ec \"$1\"", typed, here)
                .directory(directory.toFile());
        builder.environment()
                .putAll(Map.of(
                        "HOME",
                        directory.toString(),
                        "PGPASSFILE",
                        directory.resolve(".pgpass").toString(),
                        "PATH",
                        directory.resolve("bin") + ":" + server.programs() + ":" + System.getenv("PATH"),
                        "PGHOST",
                        server.host(),
                        "PGPORT",
                        Integer.toString(port),
                        "PGUSER",
                        "admin",
                        "PGPASSWORD",
                        PASSWORD));
        ChildProcess shell = new ChildProcess(commands, builder, Files.createTempFile(directory, "shell", ".log"));
        if (shell.awaitExit(Duration.ofMinutes(3)) != 0) {
            throw new IllegalStateException(commands + " failed:\n" + shell.output());
        }
        return shell.output();
    }

    @Override
    public void close() {
        server.close();
    }
}
