package dev.shelfmark.tool.replicas;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Assignment;
import dev.shelfmark.tool.support.kafka.FetchProbe.Result;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.MemoryReassigner;
import dev.shelfmark.tool.support.kafka.MemoryReplicas;
import dev.shelfmark.tool.support.kafka.MemoryReplicas.Log;
import dev.shelfmark.tool.support.kafka.Reassigner.Reassignment;
import dev.shelfmark.tool.support.kafka.Replica;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Drives the cure through kills, stale answers, and brokers that are cordoned, die or lack the bucket, while a
 * {@link CureOperator} follows its advice. {@code -Dcure.first=N -Dcure.seeds=M} chooses other seeds.
 */
final class CurePropertyTest {

    private static final int MOST_RUNS = 15;

    /** For how many seconds a broker's metadata can lag behind the controller's. */
    private static final int MOST_LAG = 3;

    @Test
    void itNeverReportsSuccessWithoutTheReplicasAndAlwaysHasAWayOn(@TempDir Path directory) throws IOException {
        Shell shell = new Shell(directory);
        int first = Integer.getInteger("cure.first", 0);
        for (int seed = first; seed < first + Integer.getInteger("cure.seeds", 300); seed++) {
            Trial trial = new Trial(shell, seed);
            try {
                trial.run();
            } catch (AssertionError e) {
                throw new AssertionError("seed " + seed + ":\n" + trial.story, e);
            }
        }
    }

    private static final class Trial {
        final StringBuilder story = new StringBuilder();

        private final Shell shell;
        private final Random random;
        private final MemoryReplicas replicas;
        private final MemoryReassigner kafka;
        private final CureOperator operator;
        private final List<Integer> brokers;
        private final Map<TopicPartition, List<Integer>> original = new LinkedHashMap<>();

        /** The assignments of the last seconds, with the newest first. */
        private final List<Map<TopicPartition, Assignment>> past = new ArrayList<>();

        private final List<String> violations = new ArrayList<>();
        private Map<TopicPartition, Assignment> before = Map.of();
        private Map<TopicPartition, Reassignment> movingBefore = Map.of();
        private int faults;

        Trial(Shell shell, int seed) {
            this.shell = shell;
            // The first numbers from neighbouring seeds are alike.
            this.random = new Random(new Random(seed).nextLong());
            shell.brokers = new MemoryBrokers(Shell.CLUSTER, 1);
            this.replicas = shell.brokers.replicas();
            this.kafka = replicas.reassigner();
            this.operator = new CureOperator(shell.brokers);
            this.brokers =
                    IntStream.rangeClosed(1, 2 + random.nextInt(4)).boxed().toList();
        }

        void run() {
            createCluster();
            Set<String> states = new HashSet<>();
            for (int run = 0; run < MOST_RUNS; run++) {
                Shell.Result result = cure();
                assertThat(violations).isEmpty();
                if (result.exit() == 0) {
                    original.keySet().forEach(this::assertThatItIsCured);
                    assertThat(kafka.notes).isEmpty();
                    return;
                }
                if (!states.add(result.exits(1).err()
                        + original.keySet().stream().map(this::describe).toList()
                        + faults
                        + kafka.stalling
                        + kafka.cordons())) {
                    break;
                }
                operator.follow(result.err());
            }
            throw new AssertionError("the advice leads in a circle");
        }

        private void createCluster() {
            String minInSync = "min.insync.replicas=" + (1 + random.nextInt(3));
            shell.brokers.topics.put(Uuid.randomUuid(), MemoryBrokers.tiered("orders", minInSync));
            kafka.isKafka39 = random.nextInt(3) == 0;
            story.append(minInSync + ", Kafka 3.9: " + kafka.isKafka39 + ", brokers " + brokers + "\n");
            brokers.forEach(kafka::start);
            for (int number = 0; number < 3; number++) {
                List<Integer> shuffled = new ArrayList<>(brokers);
                Collections.shuffle(shuffled, random);
                createPartition(
                        new TopicPartition("orders", number),
                        shuffled.subList(0, Math.min(brokers.size(), 1 + random.nextInt(3))));
            }
            kafka.joins = replica -> new Log(leadersLog(replica.partition()).start(), true, 1_000);
            shell.brokers.fetches = (partition, offset) ->
                    leadersLog(partition).hasEpochAtStart() || offset >= 800 ? Result.SERVED : Result.OUT_OF_RANGE;
            faults = random.nextInt(6);
            while (faults > 0 && random.nextBoolean()) {
                harmABroker();
            }
        }

        private void createPartition(TopicPartition partition, List<Integer> holders) {
            original.put(partition, holders);
            replicas.assign(partition, holders.toArray(Integer[]::new));
            for (int broker : holders) {
                if (random.nextInt(5) < 2) {
                    replicas.makeLate(partition, broker);
                    if (broker != holders.get(0) && random.nextInt(3) == 0) {
                        kafka.fallBehind(partition, broker);
                    }
                }
            }
        }

        private Log logOf(TopicPartition partition, int broker) {
            return replicas.logs.getOrDefault(new Replica(partition, broker), Log.WHOLE);
        }

        private Log leadersLog(TopicPartition partition) {
            return logOf(partition, kafka.assignment(partition).leader());
        }

        private void harmABroker() {
            faults--;
            int broker = brokers.get(random.nextInt(brokers.size()));
            if (!kafka.cordons().containsKey(broker)) {
                return;
            }
            int kind = random.nextInt(5);
            if (kind == 0 && !kafka.isKafka39) {
                story.append("broker " + broker + " is cordoned\n");
                kafka.cordoned.add(broker);
            } else if (kind <= 1) {
                story.append("broker " + broker + " loses the bucket\n");
                kafka.stalling.add(broker);
            } else {
                story.append("broker " + broker
                        + List.of(" stops\n", " dies\n", " is decommissioned\n").get(kind - 2));
                kafka.stop(broker);
                if (kind >= 3) {
                    operator.gone.add(broker);
                }
                if (kind == 4) {
                    kafka.decommission(broker);
                }
            }
        }

        private Shell.Result cure() {
            original.keySet().forEach(partition -> story.append(describe(partition)));
            past.clear();
            past.add(Map.copyOf(replicas.assigned));
            remember();
            replicas.metadata = truth -> random.nextInt(4) > 0 ? truth : past.get(random.nextInt(past.size()));
            replicas.onPause = this::letASecondPass;
            kafka.onChange = this::watchAChange;
            Shell.Result result = shell.run("replicas --bootstrap-server broker:9092 --cure --yes");
            story.append(result.err());
            replicas.metadata = truth -> truth;
            replicas.onPause = () -> {};
            kafka.onChange = () -> {};
            return result;
        }

        private String describe(TopicPartition partition) {
            Assignment now = kafka.assignment(partition);
            List<Integer> late = now.replicas().stream()
                    .filter(broker -> !logOf(partition, broker).hasEpochAtStart())
                    .toList();
            return "== " + partition + ": " + now + ", late " + late + ", "
                    + kafka.reassignments().get(partition) + ", " + kafka.notes.get(partition) + "\n";
        }

        private void remember() {
            before = new HashMap<>(replicas.assigned);
            movingBefore = kafka.reassignments();
        }

        private void letASecondPass() {
            if (faults > 0 && random.nextInt(12) == 0) {
                harmABroker();
            }
            past.add(0, Map.copyOf(replicas.assigned));
            past.subList(Math.min(past.size(), MOST_LAG + 1), past.size()).clear();
            remember();
        }

        private void watchAChange() {
            original.keySet().forEach(this::watch);
            remember();
            if (faults > 0 && random.nextInt(12) == 0) {
                faults--;
                throw CommandException.refused("killed");
            }
        }

        /** The command would catch an assertion, so we collect the violations. */
        private void watch(TopicPartition partition) {
            Assignment now = kafka.assignment(partition);
            Reassignment moving = kafka.reassignments().getOrDefault(partition, Reassignment.NONE);
            if (!Collections.disjoint(moving.adding(), now.eligible()) && !moving.equals(movingBefore.get(partition))) {
                violations.add("an empty replica is eligible in " + describe(partition));
            }
            for (int broker : Objects.requireNonNull(before.get(partition)).replicas()) {
                boolean wasJoining = movingBefore
                        .getOrDefault(partition, Reassignment.NONE)
                        .adding()
                        .contains(broker);
                boolean isOwn = Objects.requireNonNull(original.get(partition)).contains(broker);
                if (!now.replicas().contains(broker)
                        && isOwn
                        && !wasJoining
                        && !operator.reassigned.containsKey(partition)
                        && (logOf(partition, broker).hasEpochAtStart()
                                || kafka.cordons().getOrDefault(broker, true))) {
                    violations.add("removed broker " + broker + " from " + describe(partition));
                }
            }
        }

        private void assertThatItIsCured(TopicPartition partition) {
            List<Integer> now = kafka.assignment(partition).replicas();
            assertThat(now)
                    .as("whole replicas of %s", partition)
                    .allMatch(broker -> logOf(partition, broker).hasEpochAtStart());
            List<Integer> advised = operator.reassigned.get(partition);
            if (advised != null) {
                assertThat(now.size())
                        .isGreaterThanOrEqualTo(Math.min(
                                advised.size(),
                                Objects.requireNonNull(original.get(partition)).size()));
            } else {
                assertThat(now).as("replicas of %s", partition).isEqualTo(original.get(partition));
            }
        }
    }
}
