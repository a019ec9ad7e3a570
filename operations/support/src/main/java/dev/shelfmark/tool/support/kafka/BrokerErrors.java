package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.errors.Causes;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import dev.shelfmark.tool.support.failure.NativeCodecs;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.security.auth.login.LoginException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;

/** Turns exceptions of Kafka's clients into one-line messages for the operator, with advice only if the cause is known. */
final class BrokerErrors {

    private static final String WHERE = " (kafka.* in the configuration file, or --command-config)";

    private static final Pattern LOGIN_MODULE = Pattern.compile("^\\s*([\\w$]+\\.[\\w.$]+)\\s+required\\b");

    private static final Map<String, String> TOPIC_ACLS = Map.of(
            "describe",
            "Describe",
            "list",
            "Describe",
            "look",
            "Describe",
            "read",
            "Read",
            "serve",
            "Read",
            "write",
            "Write",
            "delete",
            "Delete",
            "create",
            "Create");

    /** The record type and the major version with which a TLS alert begins. */
    private static final int TLS_ALERT = 0x1503;

    private static final int LARGEST_FIRST_ANSWER = 1 << 20;

    private BrokerErrors() {}

    /** Translates the failure of a request. */
    static CommandException translate(KafkaConnection connection, String action, Throwable failure) {
        Throwable cause = cause(failure);
        return NativeCodecs.notLoaded(cause)
                .orElseGet(() -> CommandException.kafka(describe(connection, action, cause), cause));
    }

    private static String describe(KafkaConnection connection, String action, Throwable cause) {
        String brokers = "the brokers at " + connection;
        if (cause instanceof SslAuthenticationException) {
            // Mention the certificate, because the innermost cause, such as "Signature does not match", may not.
            String rejected =
                    Causes.first(cause, CertificateException.class) == null ? "" : "their certificate was rejected: ";
            return "no TLS connection to " + brokers + ": " + rejected
                    + Causes.root(cause).getMessage() + "; the connection was made with the client's ssl. settings"
                    + WHERE;
        } else if (cause instanceof AuthenticationException) {
            return brokers + " refused the login from the client's security settings" + WHERE + ": "
                    + cause.getMessage();
        } else if (cause instanceof AuthorizationException) {
            return brokers + " do not let this login " + action + " ("
                    + String.valueOf(cause.getMessage()).replaceFirst("\\.$", "")
                    + ")" + adviceOnRefusedTopic(action, cause) + ". " + Acls.ADVICE;
        } else if (cause instanceof TimeoutException) {
            return describeTimeout(connection, action, cause);
        }
        return brokers + " could not " + action + ": " + cause.getMessage()
                + (cause.getCause() == null ? "" : " (" + Causes.describeRoot(cause) + ")");
    }

    /**
     * Kafka's client only reports that it timed out, so we probe the brokers to find out which step of connecting
     * fails.
     */
    private static String describeTimeout(KafkaConnection connection, String action, Throwable cause) {
        String noAnswer = "no answer from the brokers at " + connection + ": ";
        List<BrokerProbe> bootstrap = BrokerProbe.ofEach(connection.bootstrapServers());
        Optional<BrokerProbe> open =
                bootstrap.stream().filter(BrokerProbe::isOpen).findFirst();
        if (open.isEmpty()) {
            return noAnswer
                    + (bootstrap.stream().allMatch(BrokerProbe::isRefused)
                            ? "connection refused; correct --bootstrap-server or kafka.bootstrap.servers, or start the brokers"
                            : list(bootstrap));
        }
        String protocol = connection.clientProperties().getProperty("security.protocol", "PLAINTEXT");
        Optional<String> otherProtocol = otherProtocol(open.get(), protocol);
        if (otherProtocol.isPresent()) {
            return noAnswer + otherProtocol.get();
        }
        List<BrokerProbe> advertised = open.get().advertisedBrokers(connection);
        if (advertised.isEmpty()) {
            return noAnswer + open.get().address()
                    + " accepts connections, but did not answer a client with security.protocol="
                    + protocol + "; the listener may need TLS or SASL" + WHERE;
        }
        List<BrokerProbe> unreachable =
                advertised.stream().filter(broker -> !broker.isOpen()).toList();
        if (unreachable.size() == advertised.size()) {
            return "the brokers at " + connection + " answer, but they advertise " + list(unreachable)
                    + ", which this machine cannot reach; run the command where the advertised addresses work, or use"
                    + " another listener";
        }
        return noAnswer + "they did not " + action + " in time"
                + (unreachable.isEmpty()
                        ? " (" + Causes.describeRoot(cause) + ")"
                        : "; this machine cannot reach " + list(unreachable));
    }

    /**
     * Explains the mismatch if a client without TLS gets a response that cannot come from a plaintext Kafka listener.
     */
    private static Optional<String> otherProtocol(BrokerProbe open, String protocol) {
        if (protocol.toUpperCase(Locale.ROOT).contains("SSL")) {
            return Optional.empty();
        }
        int beginning = open.beginningOfPlaintextAnswer().orElse(0);
        if (beginning >>> Short.SIZE == TLS_ALERT) {
            return Optional.of(open.address() + " needs TLS, but the client has security.protocol=" + protocol
                    + "; set it to SSL or SASL_SSL" + WHERE);
        }
        return Integer.compareUnsigned(beginning, LARGEST_FIRST_ANSWER) > 0
                ? Optional.of(open.address() + " answers, but not as a Kafka broker would; check the port")
                : Optional.empty();
    }

    private static String list(List<BrokerProbe> brokers) {
        return brokers.stream().map(BrokerProbe::toString).collect(Collectors.joining(", "));
    }

    /**
     * Names the missing ACL if the brokers have refused a topic, which proves that a grant on its literal name closes
     * nothing. Kafka's error does not say which operation was denied, so we infer it from the action's verb.
     */
    private static String adviceOnRefusedTopic(String action, Throwable refusal) {
        String verb = action.split(" ", 2)[0];
        if (refusal instanceof TopicAuthorizationException && TOPIC_ACLS.containsKey(verb)) {
            String operation = action.startsWith("describe the settings") ? "DescribeConfigs" : TOPIC_ACLS.get(verb);
            return "; grant it " + operation + " on the topic's literal name, or use another login";
        }
        return "";
    }

    /**
     * Translates a failure to create a client. No broker has been contacted yet, so the cause is usually a wrong
     * setting.
     */
    static CommandException translateCreationFailure(KafkaConnection connection, Throwable failure) {
        Throwable cause = cause(failure);
        String message = String.valueOf(cause.getMessage());
        Optional<String> missing = missingClass(connection.clientProperties(), failure);
        if (missing.isPresent()) {
            // Leave out the cause, which may quote sasl.jaas.config.
            return CommandException.usage("the Kafka client's settings" + WHERE + " cannot be used: this command"
                    + " lacks the class " + missing.get() + "; name its jars in the environment variable CLASSPATH");
        }
        if (cause instanceof ConfigException && message.startsWith("No resolvable bootstrap urls")) {
            // Kafka's client calls this a configuration error, but the cause may be DNS.
            return CommandException.kafka(
                    "cannot resolve any host in " + connection.bootstrapServers()
                            + "; check the host names and this machine's DNS",
                    cause);
        } else if (cause instanceof LoginException) {
            return CommandException.kafka(
                    "cannot log in to the brokers at " + connection.bootstrapServers() + ": " + cause.getMessage()
                            + "; check the client's sasl. settings" + WHERE
                            + " and the files or services that they refer to",
                    cause);
        }
        String settings = "the Kafka client's settings for the brokers at " + connection.bootstrapServers() + WHERE
                + " are wrong: ";
        if (cause instanceof IllegalArgumentException && message.endsWith(" in JAAS config")) {
            // The message quotes sasl.jaas.config, which may contain a password. Neither it nor its trace is shown.
            return CommandException.usage(
                    settings + "sasl.jaas.config must be the name of a login module, 'required', pairs of"
                            + " key=\"value\", and a semicolon");
        }
        if (cause instanceof IllegalArgumentException
                && message.contains("java.security.auth.login.config' is not set")) {
            return CommandException.usage(
                    settings + "they have no sasl.jaas.config. To use a JAAS file instead, put"
                            + " -Djava.security.auth.login.config=FILE into SHELFMARK_JAVA_OPTS, because KAFKA_OPTS is not read",
                    cause);
        }
        String why = settingOfClassIn(message, connection.clientProperties())
                .map(key -> "this command cannot use a class in " + key + " (" + Causes.describeRoot(cause) + ")")
                .orElseGet(() -> reason(failure, cause));
        return CommandException.usage(settings + why, cause);
    }

    /** Kafka names a class that has the wrong type or constructor, but not the setting that lists the class. */
    private static Optional<String> settingOfClassIn(String message, Properties settings) {
        return settings.stringPropertyNames().stream()
                .filter(key -> Stream.of(settings.getProperty(key).strip().split("\\s*,\\s*"))
                        .anyMatch(name -> message.contains(name) && isClass(name)))
                .findFirst();
    }

    private static boolean isClass(String name) {
        return ClassLoader.getSystemResource(name.replace('.', '/') + ".class") != null;
    }

    /** Returns a class that the settings name, or that such a class needs, if it is not on the class path. */
    private static Optional<String> missingClass(Properties settings, Throwable failure) {
        if (Causes.root(failure) instanceof ClassNotFoundException needed) {
            return Optional.ofNullable(needed.getMessage());
        }
        Stream<String> handlers = settings.stringPropertyNames().stream()
                .filter(key -> key.endsWith(".class"))
                .map(key -> settings.getProperty(key).strip());
        Stream<String> modules = LOGIN_MODULE
                .matcher(settings.getProperty(SaslConfigs.SASL_JAAS_CONFIG, ""))
                .results()
                .map(found -> found.group(1));
        return Stream.concat(handlers, modules).filter(name -> !isClass(name)).findFirst();
    }

    /** Returns the cause's message, preceded by that of Kafka's wrapper if it says which file could not be loaded. */
    private static String reason(Throwable failure, Throwable cause) {
        String why = cause instanceof IOException trouble ? FileErrors.reason(trouble) : cause.getMessage();
        for (Throwable above = failure; above != cause && above != null; above = above.getCause()) {
            if (above.getCause() == cause && String.valueOf(above.getMessage()).startsWith("Failed to load")) {
                return above.getMessage() + ": " + why;
            }
        }
        return String.valueOf(why);
    }

    private static Throwable cause(Throwable failure) {
        Throwable cause = failure;
        while (cause.getCause() != null
                && (cause instanceof ExecutionException || cause.getClass() == KafkaException.class)) {

            cause = cause.getCause();
        }
        return cause;
    }
}
