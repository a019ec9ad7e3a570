package dev.shelfmark.compat.broker.joins;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.GuideShell;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TieredTopic;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import org.apache.kafka.common.Node;

/** Runs {@code shelfmark replicas} as the guide shows it, for the topics whose names match a pattern. */
record ReplicasCommandLine(GuideShell shell, String topics) {

    private static final String PAGE = "late-replicas.md";

    /** Returns rows such as {@code orders,7,2,late}. */
    List<String> list() throws IOException {
        return run("shelfmark replicas", " --output csv --columns topic,partition,broker,state", new StringWriter())
                .output()
                .lines()
                .skip(1)
                .toList();
    }

    /** Returns the exit code and the messages. */
    ShelfmarkCommand.Result cure() throws IOException {
        StringWriter messages = new StringWriter();
        return new ShelfmarkCommand.Result(run("--cure --yes", "", messages).exit(), messages.toString());
    }

    private ShelfmarkCommand.Result run(String words, String options, StringWriter messages) throws IOException {
        String line = GuideShell.block(PAGE, words)
                        .replace("shelfmark ", "")
                        .replace("broker:9092", shell.cluster().bootstrapServers())
                + " --topic " + topics + options;
        ShelfmarkCommand.Result result = ShelfmarkCommand.inProcess(Clock.systemUTC(), messages, line.split(" ", -1));
        System.out.println("$ shelfmark " + line + "\n" + result.output() + messages);
        return result;
    }

    /** Runs an advised {@code shelfmark} command with a configuration file and a broker's settings, and returns its output. */
    String runAdvised(String messages, String beginning, Path config, Broker broker) throws IOException {
        return shell.run("SHELFMARK_CONFIG='" + config + "' '" + ShelfmarkCommand.launcher() + "'"
                + advised(messages, beginning)
                        .substring("shelfmark".length())
                        .replace("server.properties", "'" + broker.propertiesFile() + "'"));
    }

    /** Returns the commands among the messages that begin with these words. */
    static String advised(String messages, String beginning) {
        List<String> commands = messages.lines()
                .map(String::strip)
                .filter(line -> line.startsWith(beginning))
                .toList();
        assertThat(commands)
                .as("the commands with %s in%n%s", beginning, messages)
                .isNotEmpty();
        return String.join("\n", commands);
    }

    static List<Integer> replicasOf(TieredTopic topic) {
        var described = topic.cluster().admin().describeTopics(List.of(topic.name()));
        return Kafka.answer(described.allTopicNames(), "describing a topic").values().stream()
                .flatMap(description -> description.partitions().get(0).replicas().stream())
                .map(Node::id)
                .toList();
    }
}
