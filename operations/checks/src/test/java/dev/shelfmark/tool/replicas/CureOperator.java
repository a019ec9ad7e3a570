package dev.shelfmark.tool.replicas;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import dev.shelfmark.tool.support.console.Json;
import dev.shelfmark.tool.support.kafka.Assignment;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.MemoryReassigner;
import dev.shelfmark.tool.support.kafka.MemoryReplicas;
import dev.shelfmark.tool.support.kafka.MemoryReplicas.Log;
import dev.shelfmark.tool.support.kafka.Replica;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** Does what the cure has printed, and nothing else. */
final class CureOperator {

    /** The brokers that cannot be started again. */
    final Set<Integer> gone = new HashSet<>();

    /** The last list of replicas that the operator has given to each partition. */
    final Map<TopicPartition, List<Integer>> reassigned = new HashMap<>();

    /** The logs whose folders the operator has copied, as they were then. */
    final Map<Replica, Log> copies = new HashMap<>();

    private final MemoryBrokers brokers;
    private final MemoryReplicas replicas;
    private final MemoryReassigner kafka;
    private int nextBroker = 10;

    CureOperator(MemoryBrokers brokers) {
        this.brokers = brokers;
        this.replicas = brokers.replicas();
        this.kafka = replicas.reassigner();
    }

    CureOperator withGone(int broker) {
        gone.add(broker);
        return this;
    }

    /** Takes the steps for each group of partitions, and waits for the brokers. */
    void follow(String messages) {
        Stream.of(messages.split("(?m)^(?=cannot cure )(?<=\\.\n)", -1)).forEach(this::take);
        for (int second = 0; second < 10; second++) {
            assertThat(replicas.ticker().sleep(Duration.ofSeconds(1))).isTrue();
        }
    }

    private void take(String steps) {
        String prose = steps.replaceAll("\\s+", " ");
        for (int spare : brokersAfter("Start or uncordon", prose)) {
            if (!gone.contains(spare)) {
                kafka.cordoned.remove(spare);
                kafka.start(spare);
            } else if (prose.contains("kafka-cluster.sh unregister")) {
                kafka.decommission(spare);
            }
        }
        List<Integer> startable = brokersAfter("Start", prose).stream()
                .filter(broker -> !gone.contains(broker))
                .toList();
        if (!startable.isEmpty()) {
            startable.forEach(kafka::start);
            return;
        }
        if (prose.contains("uncordon another broker") || prose.contains("Start a broker that does not hold")) {
            kafka.start(nextBroker++);
        }
        if (prose.contains("Search that broker's log")) {
            all("new replica on broker (\\d+)", prose)
                    .forEach(broker -> kafka.stalling.remove(Integer.valueOf(broker)));
        }
        if (prose.contains("until all of its brokers can read the bucket")) {
            kafka.stalling.clear();
        }
        if (prose.contains("unclean election")) {
            electUncleanly();
        }
        steps.lines()
                .map(String::strip)
                .filter(line -> line.startsWith("kafka-"))
                .forEach(this::run);
    }

    private static List<Integer> brokersAfter(String verb, String prose) {
        return all(verb + " brokers? ([\\d, ]+)\\.", prose).stream()
                .flatMap(list -> Stream.of(list.split(", ", -1)))
                .map(Integer::valueOf)
                .toList();
    }

    private void run(String command) {
        if (command.startsWith("kafka-configs.sh")) {
            all("--entity-name (\\d+)", command).forEach(broker -> kafka.cordoned.remove(Integer.valueOf(broker)));
        } else if (command.startsWith("kafka-log-dirs.sh")) {
            copyFolders(command);
        } else if (command.contains("--delete-offsets")) {
            all("--topic orders:(\\d+)", command)
                    .forEach(number -> kafka.notes.remove(new TopicPartition("orders", Integer.parseInt(number))));
        } else if (command.contains("--cancel")) {
            forEachEntry(command, (partition, entry) -> cancel(partition));
        } else if (command.contains("--execute")) {
            forEachEntry(command, (partition, entry) -> {
                List<Integer> target = new ArrayList<>();
                entry.get("replicas").forEach(broker -> target.add(broker.asInt()));
                // Kafka's tool accepts only brokers that are running.
                if (kafka.cordons().keySet().containsAll(target)
                        && kafka.reassign(Map.of(partition, target)).isEmpty()) {
                    reassigned.put(partition, target);
                }
            });
        } else {
            assertThat(command).startsWith("kafka-delete-records.sh");
            forEachEntry(
                    command,
                    (partition, entry) -> startAt(partition, entry.get("offset").asLong()));
        }
    }

    private void copyFolders(String command) {
        List<String> listed =
                List.of(all("--broker-list (\\S+)", command).get(0).split(",", -1));
        replicas.logs.forEach((replica, log) -> {
            if (listed.contains(String.valueOf(replica.broker()))
                    && command.endsWith("--topic-list " + replica.partition().topic())) {
                copies.put(replica, log);
            }
        });
    }

    private void cancel(TopicPartition partition) {
        kafka.cancel(partition);
        reassigned.computeIfPresent(
                partition, (same, earlier) -> kafka.assignment(partition).replicas());
    }

    private void startAt(TopicPartition partition, long offset) {
        kafka.assignment(partition)
                .replicas()
                .forEach(broker -> replicas.logs.put(new Replica(partition, broker), new Log(offset, true, 1_000)));
        kafka.catchUp(partition);
    }

    /** A partition without any running replica is created anew on the running brokers. */
    private void electUncleanly() {
        Map.copyOf(replicas.assigned).forEach((partition, now) -> {
            boolean canReturn = now.replicas().stream()
                    .anyMatch(broker -> !gone.contains(broker)
                            && (now.inSync().contains(broker) || now.eligible().contains(broker)));
            if (now.leader() < 0 && !canReturn) {
                List<Integer> running = now.replicas().stream()
                        .filter(broker -> brokers.registered.getOrDefault(broker, false))
                        .toList();
                if (running.isEmpty()) {
                    kafka.start(nextBroker);
                    reassigned.put(partition, List.of(nextBroker));
                    kafka.recreate(partition, nextBroker++);
                } else {
                    int leader = running.get(0);
                    replicas.withoutLog.remove(new Replica(partition, leader));
                    replicas.assigned.put(
                            partition, new Assignment(now.topicId(), leader, now.replicas(), Set.of(leader), Set.of()));
                }
            }
        });
    }

    private static void forEachEntry(String command, BiConsumer<TopicPartition, JsonNode> action) {
        try {
            for (JsonNode entry : Json.MAPPER
                    .readTree(all("<\\(echo '(.*)'\\)", command).get(0))
                    .get("partitions")) {
                action.accept(
                        new TopicPartition(
                                entry.get("topic").asText(),
                                entry.get("partition").asInt()),
                        entry);
            }
        } catch (JsonProcessingException e) {
            throw new AssertionError(command, e);
        }
    }

    private static List<String> all(String pattern, String text) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }
}
