package dev.shelfmark.jdbc.connection;

import dev.shelfmark.retry.Causes;
import java.io.FileNotFoundException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.sql.SQLException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Explains why a connection attempt failed, and suggests what to do. */
final class ConnectAdvice {

    private static final String GIVE_A_PASSWORD = "no password was given: set " + JdbcStoreConfig.PASSWORD + " or "
            + JdbcStoreConfig.PASSWORD_FILE + "; for the shelfmark command, SHELFMARK_PASSWORD or --password-file";

    private static final String CHECK_PARAMETERS =
            "the server does not take a parameter of the connection: check " + JdbcStoreConfig.URL;

    private static final String AUTHORITY = "set sslrootcert in " + JdbcStoreConfig.URL
            + " to the certificate of the authority that signed the server's";

    private static final String CLEAR_TEXT = "only a verified server gets a password in clear text: set"
            + " sslmode=verify-full and sslrootcert in " + JdbcStoreConfig.URL
            + ", or, if a connector or local proxy secures the connection, add requireAuth=password to it";

    /** Loading a properties file drops a single backslash, and reads UTF-8 as ISO 8859-1. */
    private static final String ESCAPES =
            ". In a properties file, write \\ as \\\\, and characters outside ASCII as \\uXXXX";

    private static final String READ_ONCE = ". The broker read " + JdbcStoreConfig.PASSWORD
            + " once, at its start, even if it comes from a file; " + JdbcStoreConfig.PASSWORD_FILE
            + " is read for each connection";

    /** Where a password comes from, which decides what may be wrong with it. */
    enum PasswordSource {
        /** {@code jdbc.password} of a broker, which may have changed since the broker started. */
        BROKER_SETTING,
        /** {@code jdbc.password} of the command. */
        COMMAND_SETTING,
        /** A password file or a class, asked for each connection. */
        PER_CONNECTION
    }

    private ConnectAdvice() {}

    /**
     * Returns the cause and one hint that fits it, without the server's address.
     *
     * @param password the password that was given, or null
     */
    static String of(SQLException failure, @Nullable String password, PasswordSource source) {
        UnknownHostException unknown = Causes.first(failure, UnknownHostException.class);
        if (unknown != null) {
            return "the host " + unknown.getMessage() + " is unknown; correct " + JdbcStoreConfig.URL
                    + ", or check the name service";
        }
        if (Causes.first(failure, ConnectException.class) != null) {
            return "connection refused; start PostgreSQL there, or correct " + JdbcStoreConfig.URL;
        }
        if (Causes.first(failure, SocketTimeoutException.class) != null) {
            return "no answer in time; check the network and firewalls, or raise " + JdbcStoreConfig.CONNECT_TIMEOUT;
        }
        String message = String.valueOf(failure.getMessage()).replaceFirst("\\.$", "");
        String tls = explainTlsFailure(failure, message);
        if (tls != null) {
            return tls;
        }
        // The driver has no SQLSTATE of its own for this, but names the parameter in every language.
        if (message.contains("requireAuth")) {
            return message + "; " + CLEAR_TEXT;
        }
        String state = SqlErrors.state(failure);
        String next = password != null && state.equals("28P01")
                ? wrongPassword(password, source)
                : nextStep(message, state, password != null);
        if (GIVE_A_PASSWORD.equals(next)) {
            return GIVE_A_PASSWORD;
        }
        return message
                + (state.isEmpty() || state.equals(PrimaryConnector.NO_PRIMARY) ? "" : " (SQLSTATE " + state + ")")
                + (next == null ? "" : "; " + next);
    }

    private static String wrongPassword(String password, PasswordSource source) {
        if (password.matches("[a-z.]*password *=.*")) {
            return "the password looks like a line of a properties file; a password file holds the password alone";
        }
        String advice = "correct " + JdbcStoreConfig.USER + " or its password, or create the role";
        return switch (source) {
            case BROKER_SETTING -> advice + ESCAPES + READ_ONCE;
            case COMMAND_SETTING -> advice + ESCAPES;
            case PER_CONNECTION -> advice;
        };
    }

    private static @Nullable String nextStep(String message, String state, boolean withPassword) {
        return switch (state) {
            case "28P01" -> GIVE_A_PASSWORD;
            case "28000" ->
                "check " + JdbcStoreConfig.USER + ", and that the server's pg_hba.conf lets this login in"
                        + " (for a client certificate: sslcert and sslkey in " + JdbcStoreConfig.URL + ")";
            case "3D000" -> "correct the database in " + JdbcStoreConfig.URL + ", or create it";
            case SqlErrors.INSUFFICIENT_PRIVILEGE ->
                "grant " + JdbcStoreConfig.USER + " the privilege to connect to the database";
            case "53300" -> "raise the server's max_connections, or lower " + JdbcStoreConfig.POOL_MAX_SIZE;
            case "57P03" -> "the server is starting or shutting down; try again shortly";
            case "08001" -> "check the network and whether PostgreSQL hangs, or raise " + JdbcStoreConfig.LOGIN_TIMEOUT;
            case PrimaryConnector.NO_PRIMARY ->
                "one of the servers in " + JdbcStoreConfig.URL + " must be up and be the primary";
            // The server answered, but the driver has no password to send, or client and server disagree on TLS.
            case "08004" ->
                !withPassword && !message.contains("SSL")
                        ? GIVE_A_PASSWORD
                        : "check sslmode in " + JdbcStoreConfig.URL + " and ssl in the server's postgresql.conf, "
                                + JdbcStoreConfig.USER + " and " + JdbcStoreConfig.PASSWORD;
            // PgBouncer reports nearly every refusal this way, including a wrong password.
            case "08P01" ->
                "if a pooler refuses the login, check " + JdbcStoreConfig.USER
                        + " and its password, and that the pooler knows the role and the database";
            case "22023" ->
                message.contains("TimeZone")
                        ? "the driver sends the JVM's time zone, and this server does not know it: start the JVM with"
                                + " -Duser.timezone=UTC, or another name that pg_timezone_names has"
                        : CHECK_PARAMETERS;
            default ->
                state.startsWith("22") ? CHECK_PARAMETERS : "check that PostgreSQL is up, and " + JdbcStoreConfig.URL;
        };
    }

    /** Returns the cause and the next step, or null if TLS is not the cause. */
    private static @Nullable String explainTlsFailure(Throwable failure, String message) {
        // The driver names its verifier in every language, and gives no cause.
        if (message.contains("HostnameVerifier")) {
            return "the server's certificate is for another host: " + message + ". Use a name in " + JdbcStoreConfig.URL
                    + " that the certificate has";
        }
        if (Causes.first(failure, FileNotFoundException.class) != null) {
            return message + ": " + AUTHORITY + ", and check the paths of sslcert and sslkey";
        }
        CertificateExpiredException expired = Causes.first(failure, CertificateExpiredException.class);
        if (expired != null) {
            return "the server's certificate expired (" + expired.getMessage()
                    + "): renew it on the server, then reload PostgreSQL";
        }
        CertificateNotYetValidException early = Causes.first(failure, CertificateNotYetValidException.class);
        if (early != null) {
            return "the server's certificate is not valid yet (" + early.getMessage() + "): check the clocks";
        }
        if (Causes.first(failure, CertPathBuilderException.class) != null
                || Causes.first(failure, CertPathValidatorException.class) != null) {
            return "the server's certificate is not trusted: " + AUTHORITY;
        }
        SSLException tls = Causes.first(failure, SSLException.class);
        return tls == null
                ? null
                : "the TLS handshake failed (" + tls.getMessage() + "): check sslrootcert, sslcert and sslkey in "
                        + JdbcStoreConfig.URL + ", and the server's ssl_ca_file and log";
    }
}
