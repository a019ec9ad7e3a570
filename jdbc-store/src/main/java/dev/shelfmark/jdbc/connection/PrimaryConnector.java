package dev.shelfmark.jdbc.connection;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.StoreContext.Role;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import org.postgresql.Driver;
import org.postgresql.PGProperty;

/**
 * Connects to the primary among the URL's hosts, and makes the connection ready for use. We do not use pgjdbc's own
 * search, because it would skip a newly promoted server that a pooler still reports as a standby (see
 * {@link ServerStatus}). Thread-safe.
 */
final class PrimaryConnector {

    /** Our own SQLSTATE for a server that responds, but is not a primary. */
    static final String NO_PRIMARY = "SM001";

    private final Driver driver = DriverWithoutDefaults.create();
    private final Role client;
    private final PostgresUrl url;
    private final List<String> hosts;
    private final Properties urlParameters;
    private final Duration loginTimeout;
    private final SessionSettings settings;
    private final StatementPooling statements = new StatementPooling();

    /**
     * The index of the host to try first. It advances with each failure, so that an unresponsive host delays only one
     * connection attempt.
     */
    private volatile int first;

    /** Why one of the hosts could not be used. */
    static final class HostFailure extends Exception {
        final String host;
        final SQLException reason;

        HostFailure(String host, SQLException reason) {
            super(host, reason);
            this.host = host;
            this.reason = reason;
        }
    }

    PrimaryConnector(JdbcStoreConfig config, Role client) {
        this.client = client;
        this.url = config.url();
        this.hosts = url.hosts();
        this.urlParameters = url.parsed();
        this.loginTimeout = config.duration(JdbcStoreConfig.LOGIN_TIMEOUT);
        this.settings = new SessionSettings(config);
    }

    /**
     * Returns a connection to the primary. Tries each host at most once, and gives up when
     * {@code jdbc.login.timeout.ms} has passed.
     *
     * @param properties the driver's properties; the URL's parameters override them
     * @throws HostFailure the most informative of the failures, if no host could be used
     */
    Connection connect(Properties properties) throws HostFailure {
        Deadline deadline = Deadline.in(loginTimeout);
        List<HostFailure> failures = new ArrayList<>();
        int index = first;
        do {
            try {
                Connection connection = connect(hosts.get(index), properties, deadline);
                first = index;
                return connection;
            } catch (SQLException e) {
                failures.add(new HostFailure(hosts.get(index), e));
                index = (index + 1) % hosts.size();
                first = index;
            }
        } while (failures.size() < hosts.size() && !deadline.passed());
        throw mostInformative(failures);
    }

    private Connection connect(String host, Properties properties, Deadline deadline) throws SQLException {
        Properties all = new Properties();
        all.putAll(properties);
        all.putAll(urlParameters);
        ServerTrust.chooseAuthorities(all);
        all.putIfAbsent(PGProperty.SSL_HOSTNAME_VERIFIER.getName(), HostNameCheck.class.getName());
        PGProperty.TARGET_SERVER_TYPE.set(all, "any");
        // To the driver, 0 means no limit.
        PGProperty.LOGIN_TIMEOUT.set(all, Math.max(1, PostgresDataSource.seconds(deadline.left(loginTimeout))));
        Connection connection = Objects.requireNonNull(
                driver.connect("jdbc:postgresql://" + host + "/", all), "the driver has parsed it");
        try {
            prepare(connection, host);
            return connection;
        } catch (SQLException | RuntimeException e) {
            connection.close();
            throw e;
        }
    }

    private void prepare(Connection connection, String host) throws SQLException {
        ServerStatus server = ServerStatus.of(connection);
        if (!server.isPrimaryFor(client, url)) {
            String condition =
                    ", which is accepted only for commands that change nothing, and only if the URL has a single host";
            String why = switch (server.access()) {
                case READ_ONLY_LOGIN -> " is read-only for this login (default_transaction_read_only)" + condition;
                case READ_ONLY_SERVER -> " is read-only (default_transaction_read_only)" + condition;
                case STANDBY, WRITABLE -> " is a standby or read-only";
            };
            throw new SQLException(host + why, NO_PRIMARY);
        }
        if (server.pooled()) {
            statements.makeSafe(connection);
        } else {
            settings.apply(connection);
        }
    }

    /**
     * Picks the failure to report. An error such as a rejected login is the most informative, followed by a server that
     * is not the primary, and finally a host that is down.
     */
    private static HostFailure mostInformative(List<HostFailure> failures) {
        List<HostFailure> answers = failures.stream()
                .filter(failure -> !SqlErrors.state(failure.reason).equals("08001"))
                .toList();
        return answers.stream()
                .filter(failure -> !SqlErrors.state(failure.reason).equals(NO_PRIMARY))
                .findFirst()
                .orElseGet(() -> answers.isEmpty() ? failures.get(0) : answers.get(0));
    }
}
