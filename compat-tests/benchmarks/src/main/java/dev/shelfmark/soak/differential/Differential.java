package dev.shelfmark.soak.differential;

import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.soak.differential.Comparison.Tally;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;

/**
 * Runs the differential test.
 *
 * @param kafka the release that both clusters run
 * @param catalogue the database of Shelfmark's cluster
 * @param plugin the directory with the plugin's jars
 */
public record Differential(KafkaDistribution kafka, CatalogueServer catalogue, Path plugin) {

    /** The number of topics in a run, each with its own history. */
    public static final int HISTORIES = 24;

    private static final Duration RUN_LIMIT = Duration.ofHours(2);

    /** How long Shelfmark's cluster gets to make a difference go away, for example by finishing its deletions. */
    private static final Duration GRACE = Duration.ofSeconds(90);

    /** The result of one history, with a description of its differences if it has any. */
    private record Verdict(boolean compared, Tally tally, Optional<String> failure) {}

    /**
     * Applies a seed's operations to two new clusters, and returns a description of each history that ends worse with
     * Shelfmark. The brokers' logs are kept unless the run passes.
     */
    public List<String> findDifferences(long seed) {
        Script script = Script.generate(seed, HISTORIES, catalogue.maxSegmentsPerCommit());
        Path logs = temporaryDirectory();
        String run = "seed " + seed + " on Kafka " + kafka.version() + " with the store "
                + catalogue.provider().name();
        System.out.println("Running " + run + "; the logs are in " + logs);
        List<Verdict> verdicts;
        try (Side theirs = Side.withKafkasManager(kafka, logs);
                Side ours = Migration.isPartOf(seed)
                        ? Side.migrating(kafka, catalogue, plugin, logs)
                        : Side.withShelfmark(kafka, catalogue, plugin, logs)) {
            Concurrently.run(
                    List.of(Executors.callable(() -> theirs.run(script)), Executors.callable(() -> ours.run(script))),
                    RUN_LIMIT);
            verdicts = Concurrently.run(
                    IntStream.range(0, HISTORIES)
                            .<Callable<Verdict>>mapToObj(topic -> () -> judge(script, topic, ours, theirs))
                            .toList(),
                    RUN_LIMIT);
        }
        List<String> failures = new ArrayList<>();
        verdicts.forEach(verdict -> verdict.failure().ifPresent(failure -> failures.add(run + ", " + failure)));
        long compared = verdicts.stream().filter(Verdict::compared).count();
        if (compared < HISTORIES / 2) {
            failures.add(run + ": only " + compared + " histories could be compared");
        }
        failures.forEach(System.out::println);
        Tally sum = verdicts.stream().map(Verdict::tally).reduce(Tally.NONE, Tally::plus);
        System.out.println("Finished " + run + ": " + compared + " histories compared, " + failures.size()
                + " failed. Of " + sum.protectedRecords() + " protected records, Shelfmark's cluster has lost "
                + sum.lostByUs() + " and the default's " + sum.lostByDefault() + ".");
        if (failures.isEmpty()) {
            FileTrees.delete(logs);
        }
        return failures;
    }

    private static Verdict judge(Script script, int topic, Side ours, Side theirs) {
        Optional<String> theirProblem = theirs.abandonedBecause(topic);
        if (theirProblem.isPresent()) {
            System.out.println(
                    Script.topicName(topic) + " is not compared. With Kafka's own manager, " + theirProblem.get());
            return new Verdict(false, Tally.NONE, Optional.empty());
        }
        Optional<String> ourProblem = ours.abandonedBecause(topic);
        if (ourProblem.isPresent()) {
            return new Verdict(false, Tally.NONE, describe(script, topic, List.of(ourProblem.get())));
        }
        TopicModel model = TopicModel.of(script, topic);
        long end = System.nanoTime() + GRACE.toNanos();
        while (true) {
            Comparison comparison = new Comparison(model, ours.topic(topic), theirs.topic(topic));
            if (comparison.differences().isEmpty() || System.nanoTime() - end > 0) {
                return new Verdict(true, comparison.tally(), describe(script, topic, comparison.differences()));
            }
            Patience.sleep(Duration.ofSeconds(15));
        }
    }

    private static Optional<String> describe(Script script, int topic, List<String> differences) {
        return differences.isEmpty()
                ? Optional.empty()
                : Optional.of(Script.topicName(topic) + ":\n  " + String.join("\n  ", differences) + "\n"
                        + script.history(topic));
    }

    private static Path temporaryDirectory() {
        try {
            return Files.createTempDirectory("shelfmark-differential-");
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create a directory for the brokers' logs", e);
        }
    }
}
