package dev.shelfmark.jdbc.connection;

import java.lang.reflect.Field;
import java.security.GeneralSecurityException;
import java.util.Properties;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import org.postgresql.PGProperty;
import org.postgresql.ssl.LibPQFactory;
import org.postgresql.util.PSQLException;

/**
 * Verifies the server with Java's trust store, and presents the client certificate that {@code sslcert} and
 * {@code sslkey} name. Each of the driver's own factories does only one of the two.
 */
public final class TrustStoreFactory extends LibPQFactory {

    /** Public only because the driver calls it by reflection. */
    public TrustStoreFactory(Properties connection)
            throws PSQLException, GeneralSecurityException, ReflectiveOperationException {
        super(withoutRootFile(connection));
        // The driver has no accessor for its keys, and building them again would repeat its rules for each file format.
        Field keys = LibPQFactory.class.getDeclaredField("km");
        keys.setAccessible(true);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(new KeyManager[] {(KeyManager) keys.get(this)}, null, null);
        factory = context.getSocketFactory();
    }

    /** In this mode, the parent opens no root certificate. Its factory, which would trust anybody, is then replaced. */
    private static Properties withoutRootFile(Properties connection) {
        Properties weaker = new Properties(connection);
        PGProperty.SSL_MODE.set(weaker, "require");
        return weaker;
    }
}
