package dev.shelfmark.jdbc.connection;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.Properties;
import java.util.regex.Pattern;
import org.postgresql.PGProperty;
import org.postgresql.ssl.NonValidatingFactory;

/**
 * Decides how a server must prove its identity, and which logins it gets if it does not. The driver's own defaults would
 * give the password to whoever answers.
 */
final class ServerTrust {

    /** The value of {@code sslrootcert} that names Java's trust store. It has that meaning in libpq, but not in pgjdbc. */
    private static final String SYSTEM = "system";

    private static final String VERIFY_FULL = "verify-full";
    private static final Pattern THIS_MACHINE = Pattern.compile("(?i)localhost|127(\\.[0-9]+){3}|\\[::1]");

    private ServerTrust() {}

    /** Adds {@code sslmode} and {@code requireAuth} to a URL's parameters, unless the URL has them. */
    static void addDefaults(Properties url) {
        if (!isSafeWithoutCertificate(url) || namesSystem(url)) {
            url.putIfAbsent(PGProperty.SSL_MODE.getName(), VERIFY_FULL);
        }
        if (!verifiesCertificate(url)) {
            // An MD5 hash is as good as the password for logging in, and is quickly cracked.
            url.putIfAbsent(
                    PGProperty.REQUIRE_AUTH.getName(), isSafeWithoutCertificate(url) ? "!password" : "!password,!md5");
        }
    }

    /** Whether somebody on the network could pose as the server. */
    static boolean allowsImpostor(Properties url) {
        return !verifiesCertificate(url) && !isSafeWithoutCertificate(url);
    }

    /** Anybody can get a certificate from a public authority, so Java's trust store proves nothing without the host's name. */
    static boolean trustsSystemWithoutName(Properties url) {
        return namesSystem(url) && !mode(url).equals(VERIFY_FULL);
    }

    /**
     * Lets a connection use Java's trust store if the URL asks for it, or if there is no other authority. This is decided
     * for each connection, so that a new {@code root.crt} needs no restart.
     */
    static void chooseAuthorities(Properties connection) {
        if (mode(connection).equals(VERIFY_FULL) && (namesSystem(connection) || lacksAuthority(connection))) {
            connection.putIfAbsent(PGProperty.SSL_FACTORY.getName(), TrustStoreFactory.class.getName());
        }
    }

    private static boolean lacksAuthority(Properties url) {
        return PGProperty.SSL_ROOT_CERT.getOrDefault(url) == null
                && !Files.exists(Path.of(System.getProperty("user.home"), ".postgresql", "root.crt"));
    }

    private static boolean namesSystem(Properties url) {
        return SYSTEM.equals(PGProperty.SSL_ROOT_CERT.getOrDefault(url));
    }

    private static boolean verifiesCertificate(Properties url) {
        return mode(url).startsWith("verify-")
                && !NonValidatingFactory.class.getName().equals(PGProperty.SSL_FACTORY.getOrDefault(url));
    }

    private static String mode(Properties url) {
        String mode = PGProperty.SSL_MODE.getOrDefault(url);
        if (mode != null) {
            return mode.toLowerCase(Locale.ROOT);
        }
        // For pgjdbc, ssl=true alone means verify-full.
        return PGProperty.SSL.getBoolean(url) ? VERIFY_FULL : "prefer";
    }

    /** SCRAM with channel binding and Kerberos prove the server's identity, and we assume that a cloud's connector does too. */
    private static boolean isSafeWithoutCertificate(Properties url) {
        return Arrays.stream(String.valueOf(PGProperty.PG_HOST.getOrDefault(url))
                                .split(",", -1))
                        .allMatch(THIS_MACHINE.asMatchPredicate())
                || "require".equals(PGProperty.CHANNEL_BINDING.getOrDefault(url))
                || "require".equals(PGProperty.GSS_ENC_MODE.getOrDefault(url))
                || PGProperty.SOCKET_FACTORY.getOrDefault(url) != null;
    }
}
