package dev.shelfmark.compat.broker;

import dev.shelfmark.servers.ChildProcess;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * A key and a self-signed certificate for local brokers.
 *
 * @param file a PKCS12 file
 * @param password protects the file and the key
 */
public record Keystore(Path file, String password) {

    /** Creates the keystore. Clients can use the same file as their truststore. */
    public static Keystore create(Path file, String password) {
        List<String> command = List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-genkeypair",
                "-alias",
                "broker",
                "-keyalg",
                "RSA",
                "-storetype",
                "PKCS12",
                "-keystore",
                file.toString(),
                "-storepass",
                password,
                "-dname",
                "CN=broker",
                "-ext",
                "san=ip:127.0.0.1");
        ChildProcess.run(file.resolveSibling(file.getFileName() + ".log"), command);
        return new Keystore(file, password);
    }

    /** The properties that make a broker use this key. */
    public Map<String, String> brokerProperties() {
        return Map.of(
                "ssl.keystore.type",
                "PKCS12",
                "ssl.keystore.location",
                file.toString(),
                "ssl.keystore.password",
                password);
    }
}
