package dev.shelfmark.tool.migrate.brokerfile;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.types.Password;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether this command would log in with the same secrets and certificates as a broker. The command has
 * another user's home directory, working directory and environment, so it can only test a login whose settings name
 * everything that the login needs.
 */
final class LoginSources {

    private static final Pattern SECRET =
            Pattern.compile("\\w+\\.(password|password\\.file|credentials\\..*(secret\\.access\\.key|token\\.file))");
    private static final Pattern TLS_FILE = Pattern.compile("[?&](sslrootcert|sslcert|sslkey)=([^&]*)");

    /** A service in {@code ~/.pg_service.conf} may ask for verification too. */
    private static final Pattern MAY_VERIFY_SERVER =
            Pattern.compile("(?i)[?&](sslmode=verify-|ssl(=true)?(&|$)|service=)");

    private LoginSources() {}

    /**
     * Says why a test of the login would be unsafe, or could give the wrong answer.
     *
     * @param store the store's parsed settings
     */
    static Optional<String> whyNotTestable(Map<String, Object> store, TrustedFiles trusted) {
        if (store.keySet().stream().noneMatch(key -> SECRET.matcher(key).matches() && isSet(store.get(key)))) {
            return Optional.of("the file names no password or key, so the login may depend on the home directory or"
                    + " the environment of Kafka's user");
        }
        String url = String.valueOf(store.get("jdbc.url"));
        Map<String, Path> files = files(store, url);
        if (MAY_VERIFY_SERVER.matcher(url).find() && !files.containsKey("sslrootcert")) {
            return Optional.of("the URL has no sslrootcert, so the broker looks for the CA's certificate in the home"
                    + " directory of Kafka's user");
        }
        return files.entrySet().stream()
                .flatMap(file -> whyNotTestable(file.getKey(), file.getValue(), trusted).stream())
                .findFirst();
    }

    private static boolean isSet(@Nullable Object value) {
        return value != null && !"".equals(value instanceof Password secret ? secret.value() : value);
    }

    private static Optional<String> whyNotTestable(String setting, Path file, TrustedFiles trusted) {
        if (!file.isAbsolute()) {
            return Optional.of(setting + " is relative to the broker's working directory");
        }
        if (file.startsWith(BrokerFile.SERVICE_CREDENTIALS)) {
            return Optional.of("only the broker's service has " + file);
        }
        // Kafka's user usually owns the password, and gains nothing by changing it, whereas a certificate decides who
        // receives the login.
        return setting.endsWith(".password.file") ? trusted.objectionToTheWayTo(file) : trusted.objectionTo(file);
    }

    /** Returns the files that the login reads, by the name of their setting or of their parameter in the URL. */
    private static Map<String, Path> files(Map<String, Object> store, String url) {
        Map<String, Path> files = new TreeMap<>();
        store.forEach((key, value) -> {
            if (key.endsWith(".file") && value instanceof String path && !path.isEmpty()) {
                files.put(key, Path.of(path));
            }
        });
        TLS_FILE.matcher(url)
                .results()
                .forEach(found ->
                        files.put(found.group(1), Path.of(URLDecoder.decode(found.group(2), StandardCharsets.UTF_8))));
        return files;
    }
}
