package dev.shelfmark.jdbc.connection;

import dev.shelfmark.errors.Causes;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.PKIXReason;
import java.sql.SQLException;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Explains why a connection attempt failed. Advice is added only where the cause is certain. For any other failure we
 * quote the driver or the server, because a guess would send the operator to the wrong place.
 */
final class ConnectAdvice {

    private static final String GIVE_A_PASSWORD = "no password was given: set " + JdbcStoreConfig.PASSWORD + " or "
            + JdbcStoreConfig.PASSWORD_FILE + "; for the shelfmark command, SHELFMARK_PASSWORD or --password-file";

    private static final String AUTHORITY = "set sslrootcert in " + JdbcStoreConfig.URL
            + " to the certificate of the authority that signed the server's";

    private static final String WEAK_LOGIN =
            "only a verified server gets a password in clear text or as an MD5 hash: set"
                    + " sslmode=verify-full in " + JdbcStoreConfig.URL
                    + ", or use SCRAM on the server. If a connector or a proxy"
                    + " secures the connection, add requireAuth=password or requireAuth=md5 to the URL";

    /** A properties file can garble a password: Java drops a lone backslash, and reads UTF-8 as ISO 8859-1. */
    private static final String ESCAPES =
            ". In a properties file, write \\ as \\\\, and characters outside ASCII as \\uXXXX";

    private static final String READ_ONCE = ". The broker read " + JdbcStoreConfig.PASSWORD
            + " once, at its start, even if it comes from a file; " + JdbcStoreConfig.PASSWORD_FILE
            + " is read for each connection";

    private static final Set<CertPathValidatorException.Reason> SIGNED_BY_ANOTHER =
            Set.of(PKIXReason.NO_TRUST_ANCHOR, CertPathValidatorException.BasicReason.INVALID_SIGNATURE);

    /** Where a password comes from, which determines our advice if the server rejects it. */
    enum PasswordSource {
        /** {@code jdbc.password} of a broker, which may have changed since the broker started. */
        BROKER_SETTING,
        /** {@code jdbc.password} of the command. */
        COMMAND_SETTING,
        /** A password file or a {@link CredentialsProvider}, which is consulted for each connection. */
        PER_CONNECTION
    }

    private ConnectAdvice() {}

    /**
     * Describes the cause, and says how to fix it if we know. The caller adds the server's address.
     *
     * @param password the password that was given, or null
     */
    static String of(SQLException failure, @Nullable String password, PasswordSource source) {
        UnknownHostException unknown = Causes.first(failure, UnknownHostException.class);
        if (unknown != null) {
            return "the host " + unknown.getMessage() + " is unknown; correct " + JdbcStoreConfig.URL
                    + ", or check the name service";
        }
        if (Causes.root(failure) instanceof ConnectException network
                && String.valueOf(network.getMessage()).contains("refused")) {
            return "connection refused; start PostgreSQL there, or correct " + JdbcStoreConfig.URL;
        }
        String message = String.valueOf(failure.getMessage()).replaceFirst("\\.$", "");
        String tls = explainTlsFailure(failure, message);
        if (tls != null) {
            return tls;
        }
        // A violation of requireAuth has no SQLSTATE of its own, but every translation of the message contains the
        // parameter's name.
        if (message.contains("requireAuth")) {
            return message + "; " + WEAK_LOGIN;
        }
        String state = SqlErrors.state(failure);
        String next = password != null && state.equals("28P01")
                ? wrongPassword(password, source)
                : nextStep(message, state, password != null);
        if (GIVE_A_PASSWORD.equals(next)) {
            return GIVE_A_PASSWORD;
        }
        return message
                + (failure.getCause() == null ? "" : ": " + Causes.describeRoot(failure))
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
            // If the driver has no password at all, it fails with another state.
            case "28P01" ->
                "no password is configured, so the driver took the one in ~/.pgpass or PGPASSFILE: correct it there";
            case "3D000" -> "correct the database in " + JdbcStoreConfig.URL + ", or create it";
            case SqlErrors.INSUFFICIENT_PRIVILEGE ->
                "grant " + JdbcStoreConfig.USER + " the privilege to connect to the database";
            case "53300" ->
                "raise the server's max_connections or the connection limit of the role or database, or lower "
                        + JdbcStoreConfig.POOL_MAX_SIZE;
            case PrimaryConnector.NO_PRIMARY ->
                "one of the servers in " + JdbcStoreConfig.URL + " must be up and be the primary";
            default -> nextStepByWords(message, withPassword);
        };
    }

    /**
     * Returns advice for causes that have no SQLSTATE of their own, by matching the English message. A message in
     * another language usually gets no advice.
     */
    private static @Nullable String nextStepByWords(String message, boolean withPassword) {
        if (!withPassword && message.contains("no password was provided")) {
            return GIVE_A_PASSWORD;
        } else if (message.contains("does not support SSL")) {
            return "switch ssl on in the server's postgresql.conf or, if you trust the whole network, set sslmode=disable in "
                    + JdbcStoreConfig.URL;
        } else if (message.contains("requires a valid client certificate")) {
            return "set sslcert and sslkey in " + JdbcStoreConfig.URL;
        } else if (message.contains("TimeZone")) {
            return "the driver sends the JVM's time zone, and this server does not know it: start the JVM with"
                    + " -Duser.timezone=UTC, or another name that pg_timezone_names has";
        }
        return null;
    }

    /**
     * Describes a known problem with the server's certificate and how to fix it. Returns null for any other failure.
     */
    private static @Nullable String explainTlsFailure(Throwable failure, String message) {
        HostNameCheck.WrongHost wrongHost = Causes.first(failure, HostNameCheck.WrongHost.class);
        if (wrongHost != null) {
            return wrongHost.getMessage() + ": use a name in " + JdbcStoreConfig.URL
                    + " that the certificate has and that leads to this server, or add the host to the certificate";
        }
        if (message.contains("root certificate") && Causes.describeRoot(failure).contains("No such file")) {
            return message + ": " + AUTHORITY;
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
        CertPathValidatorException invalid = Causes.first(failure, CertPathValidatorException.class);
        if (Causes.first(failure, CertPathBuilderException.class) != null
                || (invalid != null && SIGNED_BY_ANOTHER.contains(invalid.getReason()))) {
            return "the server's certificate is not trusted: " + AUTHORITY;
        }
        return null;
    }
}
