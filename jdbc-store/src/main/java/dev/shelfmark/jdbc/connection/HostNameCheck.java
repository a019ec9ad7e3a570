package dev.shelfmark.jdbc.connection;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import javax.net.ssl.HostnameVerifier;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.postgresql.ssl.PGjdbcHostnameVerifier;

/**
 * Lets the driver decide whether a certificate is for the URL's host, and adds the certificate's names to a refusal,
 * which the driver's own error lacks. Public only because the driver creates it by reflection.
 */
public final class HostNameCheck implements HostnameVerifier {

    /** The types that X.509 gives to DNS names and to IP addresses. */
    private static final Set<Integer> HOST_TYPES = Set.of(2, 7);

    /** The refusal. A verifier has no other way to pass on a reason. */
    static final class WrongHost extends RuntimeException {
        WrongHost(String host, String names) {
            super("the server's certificate is for " + names + ", but not for " + host);
        }
    }

    @Override
    public boolean verify(String host, SSLSession session) {
        if (PGjdbcHostnameVerifier.INSTANCE.verify(host, session)) {
            return true;
        }
        try {
            throw new WrongHost(host, names((X509Certificate) session.getPeerCertificates()[0]));
        } catch (SSLPeerUnverifiedException | CertificateParsingException withoutNames) {
            // The driver then refuses the server in its own words.
            return false;
        }
    }

    private static String names(X509Certificate certificate) throws CertificateParsingException {
        Collection<List<?>> all = Objects.requireNonNullElse(certificate.getSubjectAlternativeNames(), List.of());
        String hosts = all.stream()
                .filter(name -> HOST_TYPES.contains(name.get(0)))
                .map(name -> String.valueOf(name.get(1)))
                .collect(Collectors.joining(", "));
        return hosts.isEmpty() ? certificate.getSubjectX500Principal().getName() : hosts;
    }
}
