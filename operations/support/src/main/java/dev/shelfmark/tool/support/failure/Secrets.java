package dev.shelfmark.tool.support.failure;

import java.io.File;
import java.io.PrintStream;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Redacts the credentials of object storages and proxies from text that we do not control, such as the errors and logs
 * of libraries and the responses of servers. Secrets are recognised by their known values, and by the parameter names
 * that they have in URLs and connection strings.
 */
public final class Secrets {

    private static final String HIDDEN = "[hidden]";

    private static final Pattern VARIABLE = Pattern.compile(
            "(AWS|AZURE|GOOGLE)_\\w*(SECRET|PASSWORD|TOKEN|TOKEN_FILE|KEY|CREDENTIALS|CONNECTION_STRING)");

    private static final Pattern PARAMETER =
            Pattern.compile("(?i)\\b(sig|X-(?:Amz|Goog)-Signature|X-Amz-Security-Token|AccountKey)=[^\\s&;]+");

    /**
     * We also hide each part of a value, because a library may print it without its quotes, or in a different order.
     */
    private static final Pattern BETWEEN_PARTS = Pattern.compile("[\\s\"'&;]+");

    /** Shorter parts are not hidden, because they would match ordinary text. */
    private static final int SHORTEST_PART = 8;

    private static final Pattern PROXY_VARIABLE = Pattern.compile("(?i)\\w+_proxy");

    /**
     * Treats everything up to the last {@code @} as the password, because operators often forget to escape that
     * character.
     */
    private static final Pattern PROXY_PASSWORD = Pattern.compile("(?s)(?:\\w+://)?+[^:]*:(.+)@.*");

    /**
     * The characters at which a URL parser may split an unescaped password, and then quote one piece as a bad port or
     * an unknown host.
     */
    private static final Pattern URL_DELIMITERS = Pattern.compile("[#/?@:]");

    private final List<String> texts;

    /** Secrets of any length, which are hidden only where they are not part of a longer word. */
    private final List<Pattern> words;

    /** Hides these values, and their parts. */
    public Secrets(Collection<String> values) {
        this(values, List.of());
    }

    private Secrets(Collection<String> values, Collection<String> words) {
        this.words = words.stream()
                .sorted(Comparator.comparing(String::length).reversed())
                .map(word -> Pattern.compile("(?<!\\p{Alnum})" + Pattern.quote(word) + "(?!\\p{Alnum})"))
                .toList();
        Stream<String> parts =
                values.stream().flatMap(BETWEEN_PARTS::splitAsStream).filter(part -> part.length() >= SHORTEST_PART);
        texts = Stream.concat(values.stream().map(String::strip).filter(value -> !value.isEmpty()), parts)
                .sorted(Comparator.comparing(String::length).reversed())
                .toList();
    }

    /**
     * Hides the values of the cloud SDKs' credential variables, and the passwords in proxy variables. A variable that
     * should name a file is hidden too if there is no such file, because it may hold the file's contents by mistake.
     */
    public static Secrets inEnvironment(Map<String, String> environment) {
        List<String> credentials = environment.entrySet().stream()
                .filter(variable -> VARIABLE.matcher(variable.getKey()).matches())
                .map(Map.Entry::getValue)
                .filter(value -> value.length() >= SHORTEST_PART && !new File(value).exists())
                .toList();
        List<String> ofProxies = environment.entrySet().stream()
                .filter(variable -> PROXY_VARIABLE.matcher(variable.getKey()).matches())
                .flatMap(variable -> piecesOfPassword(variable.getValue()))
                .toList();
        return new Secrets(credentials, ofProxies);
    }

    private static Stream<String> piecesOfPassword(String proxyUrl) {
        Matcher url = PROXY_PASSWORD.matcher(proxyUrl);
        if (!url.matches()) {
            return Stream.empty();
        }
        String password = url.group(1);
        return Stream.concat(Stream.of(password, decoded(password)), URL_DELIMITERS.splitAsStream(password))
                .filter(piece -> !piece.isBlank());
    }

    private static String decoded(String password) {
        try {
            return URLDecoder.decode(password, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException malformed) {
            // No library can decode it either.
            return password;
        }
    }

    /** Returns the text with each secret replaced by {@code [hidden]}. */
    public String hide(String text) {
        String safe = text;
        for (String secret : texts) {
            safe = safe.replace(secret, HIDDEN);
        }
        for (Pattern word : words) {
            safe = word.matcher(safe).replaceAll(HIDDEN);
        }
        return PARAMETER.matcher(safe).replaceAll("$1=" + HIDDEN);
    }

    /**
     * Wraps a stream so that it hides secrets. This only covers text that is printed as a whole string, which is how
     * loggers print messages and the lines of stack traces.
     */
    public PrintStream hiding(PrintStream log) {
        return new PrintStream(log, true) {
            @Override
            public void print(@Nullable String text) {
                log.print(hide(String.valueOf(text)));
            }
        };
    }
}
