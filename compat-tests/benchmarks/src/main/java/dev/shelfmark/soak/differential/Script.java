package dev.shelfmark.soak.differential;

import dev.shelfmark.soak.differential.Fault.Kind;
import dev.shelfmark.soak.differential.HistoryGenerator.Obstacle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Everything that one seed does to a cluster: the independent histories of several topics, and the faults that hit them all.
 * Sharing the brokers makes a history cheap, because most of a run's work is starting them.
 *
 * <p>Within a round, the topics' operations and the faults run side by side. Between two rounds, all faults have ended and
 * every broker has seen the new settings, but uploads and retention continue.
 */
record Script(List<Round> rounds) {

    private static final int ROUNDS = 8;

    /** How many segments of large partitions a run can afford, as Kafka's own manager uploads about ten per second. */
    private static final int LARGE_SEGMENTS = 1000;

    private static final List<Kind> OUTAGES = List.of(Kind.RESTART, Kind.KILL, Kind.KILL_ALL, Kind.DATABASE_OUTAGE);
    private static final List<Kind> STORAGE_FAULTS = List.of(
            Kind.SLOW_STORAGE,
            Kind.COPY_QUOTA,
            Kind.REFUSED_DELETIONS,
            Kind.REFUSED_UPLOADS,
            Kind.UNACKNOWLEDGED_UPLOADS);

    /** The steps of each topic, and the faults meanwhile. */
    record Round(List<List<Step>> steps, List<Fault> faults) {

        /** Returns the unclean election that ends this round, if there is one. It is then the only fault. */
        Optional<Fault> uncleanElection() {
            return faults.stream()
                    .filter(fault -> fault.kind() == Kind.UNCLEAN_ELECTION)
                    .findAny();
        }
    }

    /** Draws a script in which the first topics have more segments than fit into one commit of the store. */
    static Script generate(long seed, int topics, int segmentsPerCommit) {
        SplittableRandom random = new SplittableRandom(seed);
        List<HistoryGenerator> histories = IntStream.range(0, topics)
                .mapToObj(topic -> new HistoryGenerator(random.split(), obstacleOf(topic)))
                .toList();
        int large = Math.max(1, Math.min(topics / 4, LARGE_SEGMENTS / segmentsPerCommit));
        List<List<Step>> first = new ArrayList<>();
        for (HistoryGenerator history : histories) {
            int segments = first.size() < large ? segmentsPerCommit + random.nextInt(10, 150) : random.nextInt(5, 30);
            first.add(history.begin(segments));
        }
        List<Round> rounds = new ArrayList<>(List.of(new Round(first, List.of())));
        List<List<Kind>> faultKinds = List.of(twoOf(STORAGE_FAULTS, random), twoOf(OUTAGES, random));
        int uncleanRound = random.nextInt(1, 2 * ROUNDS);
        while (rounds.size() <= ROUNDS) {
            if (rounds.size() == uncleanRound) {
                Fault election = new Fault(
                        Kind.UNCLEAN_ELECTION, random.nextInt(1, 3), new Fault.After(Duration.ZERO), Duration.ZERO);
                rounds.add(new Round(
                        histories.stream().map(HistoryGenerator::diverge).toList(), List.of(election)));
                continue;
            }
            List<List<Step>> steps =
                    histories.stream().map(HistoryGenerator::next).toList();
            Optional<Integer> largestDeletion = IntStream.range(0, topics)
                    .filter(topic -> steps.get(topic).stream().anyMatch(Step::deletesAll))
                    .boxed()
                    .max(Comparator.comparing(topic -> histories.get(topic).size()));
            rounds.add(new Round(steps, faults(random, faultKinds, largestDeletion)));
        }
        rounds.add(new Round(histories.stream().map(HistoryGenerator::end).toList(), List.of()));
        return new Script(Migration.isPartOf(seed) ? Migration.insertInto(rounds, random) : rounds);
    }

    /** Every second topic has an obstacle to its expiry, and each kind of obstacle is equally common. */
    private static Obstacle obstacleOf(int topic) {
        return switch (topic % 6) {
            case 1 -> Obstacle.LOCKED_OBJECT;
            case 3 -> Obstacle.STRAY_LOG;
            case 5 -> Obstacle.DISABLED_COPYING;
            default -> Obstacle.NONE;
        };
    }

    /** Like a history with its operations, a script repeats a few kinds of faults and leaves out the others. */
    private static List<Kind> twoOf(List<Kind> kinds, SplittableRandom random) {
        return random.ints(0, kinds.size())
                .distinct()
                .limit(2)
                .mapToObj(kinds::get)
                .toList();
    }

    /** Draws at most one fault from each group of kinds. */
    private static List<Fault> faults(
            SplittableRandom random, List<List<Kind>> groups, Optional<Integer> deletedTopic) {
        List<Fault> faults = new ArrayList<>();
        for (List<Kind> kinds : groups) {
            if (random.nextInt(3) < 2) {
                Kind kind = kinds.get(random.nextInt(kinds.size()));
                Fault.Moment moment = deletedTopic.isPresent() && kind.interruptsDeletions() && random.nextBoolean()
                        ? new Fault.AmidDeletion(deletedTopic.get(), 50 * random.nextInt(3))
                        : new Fault.After(Duration.ofMillis(random.nextBoolean() ? 0 : random.nextInt(4000)));
                int seconds = random.nextInt(12) == 0 ? random.nextInt(60, 90) : random.nextInt(2, 16);
                faults.add(new Fault(kind, random.nextInt(1, 3), moment, Duration.ofSeconds(seconds)));
            }
        }
        return faults;
    }

    static String topicName(int topic) {
        return "history" + topic;
    }

    /** Returns one topic's operations and the faults, a line for each. */
    String history(int topic) {
        StringBuilder text = new StringBuilder();
        for (int number = 0; number < rounds.size(); number++) {
            Round round = rounds.get(number);
            text.append("  round ").append(number).append('\n');
            round.faults().forEach(fault -> text.append("    meanwhile: " + fault + "\n"));
            round.steps().get(topic).forEach(step -> text.append("    " + step + "\n"));
        }
        return text.toString();
    }
}
