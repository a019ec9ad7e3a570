package dev.shelfmark.jdbc.connection;

import dev.shelfmark.retry.Causes;
import java.io.FileNotFoundException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Explains why TLS could not be set up, by the exceptions in the chain of a failed connection. */
final class TlsAdvice {

    private static final String AUTHORITY = "set sslrootcert in " + JdbcStoreConfig.URL
            + " to the certificate of the authority that signed the server's";

    private TlsAdvice() {}

    /** Returns the cause and the next step, or null if TLS is not the cause. */
    static @Nullable String of(Throwable failure) {
        String message = String.valueOf(failure.getMessage()).replaceFirst("\\.$", "");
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
