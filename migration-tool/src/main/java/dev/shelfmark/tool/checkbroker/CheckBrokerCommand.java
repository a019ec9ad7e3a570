package dev.shelfmark.tool.checkbroker;

import dev.shelfmark.tool.migrate.brokerfile.BrokerFile;
import dev.shelfmark.tool.migrate.run.CheckResult;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacles;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.EscapingWriter;
import dev.shelfmark.tool.support.console.MessageWriter;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.console.OutputOption;
import dev.shelfmark.tool.support.failure.CommandException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code shelfmark check-broker}: looks for obstacles before a broker starts with the plugin. */
@Command(
        name = "check-broker",
        description = {
            "Looks for obstacles before a broker starts with the plugin. Run it on the broker's machine as the user who"
                    + " runs Kafka, with the variables of the broker's service. It changes nothing.",
            "The command reads the broker's file as Kafka does, and tests its settings, the plugin's class path, the"
                    + " login to the catalogue with its right to write, and whether the storage plugin can read a"
                    + " segment. Add --bootstrap-server to compare the catalogue's state, and the settings of Kafka's own"
                    + " manager, with the running cluster too."
        },
        footer = {"", "Example:", "  sudo -u kafka shelfmark check-broker /etc/kafka/server.properties"})
public final class CheckBrokerCommand implements Callable<Integer> {

    /** The variables that Kafka's start script passes to Java, in that order. */
    private static final List<String> JAVA_OPTIONS = List.of(
            "KAFKA_HEAP_OPTS",
            "KAFKA_JVM_PERFORMANCE_OPTS",
            "KAFKA_GC_LOG_OPTS",
            "KAFKA_JMX_OPTS",
            "KAFKA_LOG4J_OPTS",
            "KAFKA_OPTS",
            "EXTRA_ARGS");

    private static final Pattern TLS_OPTION = Pattern.compile("(?<!\\S)-D(javax\\.net\\.ssl\\.\\w+)=(\\S*)");

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "FILE", description = "The server.properties with which the broker will start.")
    private Path path = Path.of("");

    @Option(
            names = "--broker-runs-as-root",
            description = "Run the test as root, because the broker does too. Whoever can change FILE, or the jars"
                    + " that it names, can then run code as root.")
    private boolean brokerRunsAsRoot;

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Mixin
    private final OutputOption output = new OutputOption();

    @Override
    public Integer call() {
        ToolContext context = ToolContext.of(spec);
        output.require(Obstacles.COLUMNS);
        if (context.user().equals("root") && !brokerRunsAsRoot) {
            throw CommandException.usage("root can read more than Kafka's user, and must not run the code that a"
                            + " broker's file names, so nothing was tested")
                    .withSteps(List.of(
                            "Run the command as the user who runs Kafka:\n" + BrokerInstructions.check(path.toString()),
                            "If that user is root, add --broker-runs-as-root."));
        }
        MessageWriter messages = new MessageWriter(spec.commandLine().getErr());
        BrokerFile file = BrokerFile.read(path).resolvingPlaceholders();
        for (String variable : JAVA_OPTIONS) {
            adoptTlsOptions(variable, context.environment().getOrDefault(variable, ""), messages);
        }
        List<Obstacle> found = new Readiness(file, brokers, context, messages).check();
        messages.line(
                "not checked: the broker's Java, which must be 17 or newer, and which values Kafka permits for its settings");
        String verdict = file.brokerId().map(id -> "broker " + id).orElse("the broker")
                + (found.stream().anyMatch(Obstacle::blocks) ? " is not ready" : " has passed these checks");
        return CheckResult.print(
                found, verdict, output, new EscapingWriter(spec.commandLine().getOut()), messages);
    }

    /**
     * Makes our connections use the broker's trust store and keys. Kafka's start script splits the variable at white space
     * and keeps any quotes, and Java takes the last value of a property. The values include passwords.
     */
    private static void adoptTlsOptions(String variable, String value, Messages messages) {
        Map<String, String> options = new TreeMap<>();
        TLS_OPTION.matcher(value).results().forEach(option -> options.put(option.group(1), option.group(2)));
        options.forEach(System::setProperty);
        if (!options.isEmpty()) {
            messages.line("taken from " + variable + ": " + String.join(", ", options.keySet()));
        }
    }
}
