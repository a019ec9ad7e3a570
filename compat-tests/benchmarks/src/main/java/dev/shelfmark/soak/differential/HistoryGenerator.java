package dev.shelfmark.soak.differential;

import static dev.shelfmark.soak.differential.TopicOperations.RECORDS_PER_SEGMENT;

import dev.shelfmark.soak.differential.Settings.Limits;
import dev.shelfmark.soak.differential.TopicOperations.Delivery;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/**
 * Draws the operations of one topic. Each history repeats a few kinds of operations and leaves out all others, a technique
 * known as swarm testing. That makes rare sequences common, such as turning tiering off and on with no new records in between.
 * Besides, if every history lowered its retention sooner or later, few records would be left to lose.
 */
final class HistoryGenerator {

    private static final int OLDEST_DAYS = 200;
    private static final int FIRST_PARTS = 8;
    private static final int MOST_PARTITIONS = 3;
    private static final List<List<Integer>> ASSIGNMENTS =
            List.of(List.of(1), List.of(2), List.of(1, 2), List.of(2, 1));

    private final SplittableRandom random;
    private final List<Supplier<List<Step>>> operations = new ArrayList<>();
    private final boolean transactional;
    private final Obstacle obstacle;

    /** The number of records in each partition. */
    private final List<Integer> records = new ArrayList<>();

    private Settings settings;

    /** The age of the latest records. Each produce operation writes younger records than the one before. */
    private int ageDays = OLDEST_DAYS;

    /** The latest limit by time, which tightens in small steps so that something is left to protect. */
    private int retentionDays = OLDEST_DAYS;

    /** What may keep a topic from expiring. A history with an obstacle ends with limits that a part of its log exceeds. */
    enum Obstacle {
        NONE,
        LOCKED_OBJECT,
        STRAY_LOG,
        DISABLED_COPYING
    }

    HistoryGenerator(SplittableRandom random, Obstacle obstacle) {
        this.obstacle = obstacle;
        this.random = random;
        transactional = random.nextInt(3) == 0;
        settings = Settings.keepingLocally(localLimits());
        List<Supplier<List<Step>>> changes = new ArrayList<>(List.of(
                this::deleteRecords,
                this::retainByTime,
                this::retainBySize,
                this::retainLocally,
                this::switchCopying,
                this::switchDelay,
                this::switchTiering));
        for (int left = random.nextInt(1, 4); left > 0; left--) {
            operations.add(changes.remove(random.nextInt(changes.size())));
        }
        includeInOneOf(2, this::produce);
        includeInOneOf(2, this::move);
        includeInOneOf(4, this::moveToOtherDirectory);
        includeInOneOf(4, this::consume);
        includeInOneOf(8, this::addPartition);
        includeInOneOf(8, this::recreate);
    }

    private void includeInOneOf(int histories, Supplier<List<Step>> operation) {
        if (random.nextInt(histories) == 0) {
            operations.add(operation);
        }
    }

    /** Returns the first round, which creates the topic and lets the brokers tier about so many segments. */
    List<Step> begin(int segments) {
        List<Step> steps = new ArrayList<>(List.of(create()));
        for (int part = 0; part < FIRST_PARTS; part++) {
            steps.add(produce(0, segments * RECORDS_PER_SEGMENT / FIRST_PARTS + 1));
        }
        steps.add(settle(Duration.ofMinutes(5)));
        steps.addAll(raiseObstacle());
        return steps;
    }

    private List<Step> raiseObstacle() {
        return switch (obstacle) {
            case NONE -> List.of();
            case LOCKED_OBJECT ->
                List.of(
                        new Step("lock the next upload", TopicOperations::lockNextUpload),
                        produce(0, 2 * RECORDS_PER_SEGMENT, Delivery.PLAIN));
            case STRAY_LOG -> {
                long start = size() / FIRST_PARTS % 2 == 0 ? 0 : size() / 2;
                yield List.of(new Step("leave a stray log from " + start, topic -> topic.leaveStrayLog(start)));
            }
            case DISABLED_COPYING ->
                configure(settings.withCopyDisabled(true).withRetention(new Limits(Limits.UNLIMITED, 1 << 30)));
        };
    }

    /** Returns the operations of another round. */
    List<Step> next() {
        List<Step> steps = new ArrayList<>();
        for (int left = random.nextInt(1, 5); left > 0; left--) {
            steps.addAll(oneOf(operations).get());
            switch (random.nextInt(3)) {
                case 0 -> steps.add(settle(Duration.ofSeconds(15)));
                case 1 -> steps.add(pause(Duration.ofMillis(random.nextInt(3000))));
                default -> {
                    // The next operation follows at once.
                }
            }
        }
        return steps;
    }

    /** Returns the operations of a round that ends in an unclean election. */
    List<Step> diverge() {
        if (random.nextBoolean()) {
            return List.of();
        }
        int partition = anyPartition();
        int count = random.nextInt(1, 25);
        int age = ageDays;
        return List.of(
                new Step(
                        "produce " + count + " doomed records to partition " + partition,
                        topic -> topic.produceDoomed(partition, count, age)),
                settle(Duration.ofSeconds(15)));
    }

    /**
     * Returns the last round, which shows whether uploads still work: it ends any delay, and fills a few more segments. In a
     * topic with transactions it commits one, which also ends an earlier transaction whose marker Kafka has lost.
     */
    List<Step> end() {
        List<Step> steps = new ArrayList<>(settings.copyDelayed() ? switchDelay() : List.of());
        for (int partition = 0; partition < records.size(); partition++) {
            steps.add(produce(partition, 3 * RECORDS_PER_SEGMENT, transactional ? Delivery.COMMITTED : Delivery.PLAIN));
        }
        if (obstacle != Obstacle.NONE) {
            int days = Math.min(retentionDays, OLDEST_DAYS - FIRST_PARTS / 2);
            steps.addAll(retain(new Limits(days, size() * TopicOperations.RECORD_BYTES * 3 / 4)));
        }
        return steps;
    }

    /** The number of records that were written to partition 0. */
    int size() {
        return records.get(0);
    }

    private static Step settle(Duration limit) {
        return new Step("settle", topic -> topic.settle(limit));
    }

    private static Step pause(Duration length) {
        return new Step("wait " + length.toMillis() + " ms", topic -> topic.pause(length));
    }

    private Step create() {
        List<Integer> replicas = oneOf(ASSIGNMENTS);
        Settings first = settings;
        records.clear();
        records.add(0);
        return new Step("create on " + replicas + " with " + first, topic -> topic.create(replicas, first));
    }

    private List<Step> recreate() {
        return List.of(new Step("delete the topic", true, TopicOperations::delete), create(), produce(0, 30));
    }

    private List<Step> addPartition() {
        if (records.size() == MOST_PARTITIONS) {
            return produce();
        }
        int leader = random.nextInt(1, 3);
        records.add(0);
        return List.of(
                new Step("add a partition led by " + leader, topic -> topic.addPartition(leader)),
                produce(records.size() - 1, 20));
    }

    private List<Step> produce() {
        return List.of(produce(anyPartition(), random.nextInt(1, 25)));
    }

    private Step produce(int partition, int count) {
        return produce(partition, count, transactional ? oneOf(List.of(Delivery.values())) : Delivery.PLAIN);
    }

    private Step produce(int partition, int count, Delivery delivery) {
        int age = --ageDays;
        int first = records.get(partition);
        records.set(partition, first + count);
        return new Step(
                "produce records " + first + "-" + (first + count - 1) + " to partition " + partition + ", " + age
                        + " days old, " + delivery.name().toLowerCase(Locale.ROOT),
                topic -> topic.produce(partition, count, age, delivery));
    }

    private List<Step> deleteRecords() {
        int partition = anyPartition();
        int last = random.nextInt(records.get(partition) / 2 + 1);
        return List.of(new Step(
                "delete records 0-" + last + " of partition " + partition,
                topic -> topic.deleteRecords(partition, last)));
    }

    private List<Step> move() {
        int partition = anyPartition();
        List<Integer> replicas = oneOf(ASSIGNMENTS);
        return List.of(
                new Step("move partition " + partition + " to " + replicas, topic -> topic.move(partition, replicas)));
    }

    private List<Step> moveToOtherDirectory() {
        int partition = anyPartition();
        return List.of(new Step(
                "move partition " + partition + " to its leader's other log directory",
                topic -> topic.moveToOtherDirectory(partition)));
    }

    private List<Step> consume() {
        int partition = anyPartition();
        int broker = random.nextInt(1, 3);
        return List.of(new Step(
                "consume partition " + partition + " in the rack of broker " + broker,
                topic -> topic.consume(partition, broker)));
    }

    private List<Step> retainByTime() {
        retentionDays -= random.nextInt(2);
        int days = random.nextInt(4) == 0 ? Limits.UNLIMITED : retentionDays;
        return retain(new Limits(days, settings.retention().bytes()));
    }

    private List<Step> retainBySize() {
        int size = size() * TopicOperations.RECORD_BYTES;
        int bytes = random.nextInt(3) == 0 ? Limits.UNLIMITED : random.nextInt(size * 2 / 3, size * 5 / 4);
        return retain(new Limits(settings.retention().days(), bytes));
    }

    private List<Step> retain(Limits limits) {
        return configure(settings.withRetention(limits));
    }

    private List<Step> retainLocally() {
        return configure(settings.withLocal(localLimits()));
    }

    private Limits localLimits() {
        return switch (random.nextInt(5)) {
            case 0 -> new Limits(random.nextInt(ageDays - FIRST_PARTS, OLDEST_DAYS), Limits.UNLIMITED);
            case 1 -> new Limits(Limits.UNLIMITED, random.nextInt(1, 30) * TopicOperations.SEGMENT_BYTES);
            case 2 -> new Limits(Limits.UNLIMITED, 1);
            default -> Limits.NONE;
        };
    }

    private List<Step> switchCopying() {
        return configure(settings.withCopyDisabled(!settings.copyDisabled()));
    }

    private List<Step> switchDelay() {
        return configure(settings.withCopyDelayed(!settings.copyDelayed()));
    }

    private List<Step> switchTiering() {
        return configure(settings.withTiered(!settings.tiered()));
    }

    private List<Step> configure(Settings changed) {
        boolean turnsOff = settings.tiered() && !changed.tiered();
        settings = changed;
        return List.of(new Step("set " + changed, turnsOff, topic -> topic.configure(changed)));
    }

    private int anyPartition() {
        return random.nextInt(records.size());
    }

    private <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
