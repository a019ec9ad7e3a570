package dev.shelfmark.jdbc.connection;

import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Provides the login for each new connection, for example with a token that is valid for 15 minutes. The setting
 * {@code jdbc.credentials.provider.class} names the implementation. The class must be public, have a public constructor
 * without parameters, and be in the plugin's directory.
 *
 * <p>The provider is called for each new connection, possibly from several threads at once. Reuse a token that is still
 * valid instead of fetching another one, and do not block for longer than {@code jdbc.login.timeout.ms}.
 */
@FunctionalInterface
public interface CredentialsProvider {

    /**
     * Called once, before the first login. Does nothing by default.
     *
     * @param text the value of {@code jdbc.credentials.provider.config}, or an empty string
     * @throws IllegalArgumentException if the text is invalid; the message must not contain secrets
     */
    default void configure(String text) {}

    /**
     * Returns the login for one new connection to {@code address}.
     *
     * @throws SQLException or any other exception if no login is available at the moment. The connection attempt then
     *     fails with a retriable error, and the next attempt calls the provider again. The message is logged, and must
     *     not contain secrets
     */
    Login login(Address address) throws Exception;

    /**
     * The server to connect to. If {@code jdbc.url} lists several servers, this is the first one.
     *
     * @param host name or IP address
     * @param port TCP port
     * @param database name of the database
     * @param user {@code jdbc.user}, or the operating system's user
     */
    record Address(String host, int port, String database, String user) {}

    /**
     * The role and password of a connection.
     *
     * @param user the role; null for {@code jdbc.user}
     * @param password the password or token; null for none, as with a client certificate
     */
    record Login(@Nullable String user, @Nullable String password) {

        /** Omits the password. */
        @Override
        public String toString() {
            return "Login[user=" + user + (password == null ? ", no password]" : ", password=[hidden]]");
        }
    }
}
