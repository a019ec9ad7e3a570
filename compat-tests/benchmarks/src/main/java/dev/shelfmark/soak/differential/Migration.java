package dev.shelfmark.soak.differential;

import static dev.shelfmark.soak.differential.TopicOperations.RECORDS_PER_SEGMENT;

import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.soak.differential.Script.Round;
import dev.shelfmark.soak.differential.Settings.Limits;
import dev.shelfmark.soak.differential.TopicOperations.Delivery;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicPartition;

/**
 * Migrates a cluster that has begun its histories on Kafka's own manager, as an operator would who accepts every loss that
 * the command names. Those records are excused, as are the records that Kafka's own manager has lost before.
 *
 * @param withPlugin the brokers' settings after their restart
 * @param directory where the command keeps its files
 */
record Migration(CatalogueServer database, Map<String, String> withPlugin, Path directory) {
    private static final String ACCEPT = " --accept-missing-offsets " + Long.MAX_VALUE;
    private static final Pattern UNKNOWN_TOPICS = Pattern.compile("add( --accept-unknown-topics [\\w,.-]+)");
    private static final Pattern MISSING = Pattern.compile("offsets (\\d+) to (\\d+) of (\\S+)-(\\d+) are ");
    private static final Pattern RETIRE = Pattern.compile("'shelfmark (repair --yes --topic (\\S+) [^']+)'");
    private static final int AGE_DAYS = 100;

    /** Every third seed migrates, so that the others still test Shelfmark from the first record on. */
    static boolean isPartOf(long seed) {
        return Math.floorMod(seed, 3) == 1;
    }

    /**
     * Returns the rounds with one more, in which the cluster migrates. One topic's history is replaced by a fixed one that
     * has its tiering off at that time, because few random histories would lose records afterwards.
     */
    static List<Round> insertInto(List<Round> rounds, SplittableRandom random) {
        int position = random.nextInt(2, rounds.size() - 1);
        int topics = rounds.get(0).steps().size();
        List<Round> all = new ArrayList<>();
        for (int number = 0; number < rounds.size(); number++) {
            List<List<Step>> steps = new ArrayList<>(rounds.get(number).steps());
            steps.set(topics - 2, offDuringTheMigration(number, position, rounds.size() - 1));
            all.add(new Round(steps, rounds.get(number).faults()));
        }
        Fault migration = new Fault(Fault.Kind.MIGRATION, 1, new Fault.After(Duration.ZERO), Duration.ZERO);
        all.add(position, new Round(Collections.nCopies(topics, List.of()), List.of(migration)));
        return all;
    }

    /** Returns the fixed history's steps in a round, if the migration comes just before the round {@code position}. */
    private static List<Step> offDuringTheMigration(int round, int position, int lastRound) {
        Settings onDisk = Settings.keepingLocally(Limits.NONE);
        Step settle = new Step("settle", topic -> topic.settle(Duration.ofMinutes(1)));
        if (round == 0) {
            return List.of(
                    new Step("create with " + onDisk, topic -> topic.create(List.of(1), onDisk)), produce(20), settle);
        }
        if (round == position - 1) {
            return List.of(configure(onDisk.withTiered(false)));
        }
        if (round == lastRound) {
            Step leaveDisk = configure(onDisk.withLocal(new Limits(Limits.UNLIMITED, 1)));
            return List.of(configure(onDisk), produce(3), settle, leaveDisk, settle);
        }
        return List.of();
    }

    private static Step produce(int segments) {
        int records = segments * RECORDS_PER_SEGMENT;
        return new Step(
                "produce " + records + " records", topic -> topic.produce(0, records, AGE_DAYS, Delivery.PLAIN));
    }

    private static Step configure(Settings settings) {
        return new Step("set " + settings, !settings.tiered(), topic -> topic.configure(settings));
    }

    /** Imports, restarts each broker with the plugin, cuts over, and removes the leftovers that the cutover warns of. */
    void run(Side side) {
        FileTrees.writeProperties(directory.resolve(ShelfmarkCommand.CONFIG), database.ownerSettings());
        List<LivePartition> partitions = side.partitions();
        Concurrently.run(
                partitions.stream()
                        .map(partition -> Executors.callable(partition::excuseWhatIsNotServed))
                        .toList(),
                Patience.LIMIT.multipliedBy(3));

        String migrate = "migrate --skipped-events " + directory.resolve("skipped.jsonl") + ACCEPT;
        excuseNamedLosses(succeed(side, migrate + " --import-only"), partitions);
        side.restartEachBroker(broker -> broker.useCatalogue(withPlugin));
        String cutover = succeed(side, migrate + " --yes --deadline 5m");
        excuseNamedLosses(cutover, partitions);

        RETIRE.matcher(cutover).results().forEach(advice -> {
            succeed(side, advice.group(1));
            clean(side, advice.group(2));
        });
    }

    private static void excuseNamedLosses(String output, List<LivePartition> partitions) {
        MISSING.matcher(output).results().forEach(loss -> {
            TopicPartition id = new TopicPartition(loss.group(3), Integer.parseInt(loss.group(4)));
            partitions.stream()
                    .filter(partition -> partition.id().equals(id))
                    .forEach(partition ->
                            partition.excuse(Long.parseLong(loss.group(1)), Long.parseLong(loss.group(2))));
        });
    }

    /** Does not wait for the default {@code --age}, because no broker works on the topic. */
    private void clean(Side side, String topic) {
        String clean = "clean --plan " + directory.resolve("plan.jsonl") + " --topic " + topic
                + " --age 0s --trust-bucket --bucket "
                + side.cluster().remoteTier().toAbsolutePath();
        succeed(side, clean);
        succeed(side, clean + " --yes");
    }

    /**
     * Repeats a command until it succeeds, because a partition may lack its leader for a while after a restart. If Kafka
     * has left a deleted topic's segments behind, the next try has the option that the command has advised.
     */
    private String succeed(Side side, String command) {
        String line = command + " --config " + directory.resolve(ShelfmarkCommand.CONFIG) + " --bootstrap-server "
                + side.cluster().bootstrapServers();
        StringBuilder outputs = new StringBuilder();
        boolean succeeded = Patience.until(Patience.LIMIT, Duration.ofSeconds(5), () -> {
            String advised = UNKNOWN_TOPICS
                    .matcher(outputs)
                    .results()
                    .reduce((earlier, later) -> later)
                    .map(advice -> advice.group(1))
                    .orElse("");
            ShelfmarkCommand.Result result =
                    ShelfmarkCommand.inProcess(Clock.systemUTC(), (line + advised).split(" ", -1));
            side.note("$ shelfmark " + command + advised + "\n" + result.output());
            outputs.append(result.output());
            return result.exit() == 0;
        });
        if (!succeeded) {
            throw new IllegalStateException("'shelfmark " + command + "' keeps failing:\n" + outputs);
        }
        return outputs.toString();
    }
}
