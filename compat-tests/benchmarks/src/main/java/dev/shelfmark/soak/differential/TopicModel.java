package dev.shelfmark.soak.differential;

import dev.shelfmark.soak.differential.Settings.Limits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Works out from a history alone which records the topic's settings have protected throughout. The two clusters are never
 * in step, so a record counts as protected only if no timing allows its deletion:
 *
 * <ul>
 *   <li>A setting stays in force until the end of the round in which it was replaced, because a broker may learn of the
 *       change late.
 *   <li>Retention by size may be off by one segment for each event that can make a leader upload records again, because
 *       Kafka counts both copies.
 *   <li>If delete-records moves the log start offset, or local retention does while copying is disabled, retention by size may
 *       still count the records below it, and so give up as many again. No manager learns of that move.
 *   <li>Records that an unclean election has discarded count towards the limits by size from then on, because Kafka may
 *       keep counting their segments. If the old leader may have dropped all earlier records from its disk, they lose their
 *       protection, because that broker then starts its log afresh and deletes their objects when it leads again.
 *   <li>A record that was written before tiering was turned off is protected only as long as the local limits keep it on
 *       disk. This holds even after tiering is turned on again, since a running broker still takes the record for uploaded.
 * </ul>
 */
final class TopicModel implements TopicOperations {

    /** The size of the marker that ends a transaction. */
    private static final int MARKER_BYTES = 78;

    private final List<Incarnation> incarnations = new ArrayList<>();
    private final List<Settings> inForce = new ArrayList<>();
    private int round;
    private int lastDisturbedRound = -1;
    private boolean turnedOffInThisRound;
    private boolean brokersStopInThisRound;
    private boolean mayHaveLockedObjects;

    /** The topic from one creation to its deletion. */
    static final class Incarnation {
        final List<Partition> partitions = new ArrayList<>();

        /** How often Kafka was told to delete all objects. */
        int fullDeletions;

        /** Whether a fault or a leader change may have kept Kafka from finishing one of those deletions. */
        boolean interrupted;

        private int lastDeletionRound = -1;
    }

    /** A record's age, and the size of the log up to and including the record. */
    private record Written(int ageDays, int logBytes) {}

    /** The records of a partition. Each field that ends in "Below" is a record's number. */
    static final class Partition {
        private final List<Written> records = new ArrayList<>();
        private final Set<Integer> brokers = new HashSet<>();
        private final BitSet doubtful = new BitSet();
        private int bytes;
        private int doomedBytes;
        private int doomedInRound = -1;
        private boolean changedDirectory;
        private int repeatedUploads;
        private int unprotectedBelow;
        private int offDiskBelow;
        private int withoutObjectBelow;
        private int deletedBelow;
        private int inheritedBelow;

        /** Retention may not notice the last delete-records call before the next round. */
        private int deletionCountsUntilRound = -1;

        /** The number of the first record that is protected, as are all after it. */
        int firstProtected() {
            return Math.max(unprotectedBelow, Math.min(offDiskBelow, withoutObjectBelow));
        }

        /**
         * Returns the records of transactions that have ended while a broker may have been down. Kafka can lose the marker
         * of such a transaction, which then shares the fate of the producer's next one.
         */
        BitSet doubtful() {
            return doubtful;
        }

        /** The number of records that the partition had when the cluster migrated, if its tiering was off then; else 0. */
        int inheritedBelow() {
            return inheritedBelow;
        }

        /** The restarted brokers no longer take any record for uploaded, so whatever is on disk is protected again. */
        private void migrateWhileTieringIsOff() {
            unprotectedBelow = firstProtected();
            withoutObjectBelow = 0;
            inheritedBelow = records.size();
        }

        /** Returns the brokers that have had a replica at any time. */
        Set<Integer> brokers() {
            return brokers;
        }

        /**
         * Whether a replica may have begun in the middle of the log. Kafka then forgets a transaction that was open at that
         * offset, with either manager, and serves its earlier records even if it is aborted.
         */
        boolean mayForgetTransactions() {
            return (brokers.size() > 1 || changedDirectory) && offDiskBelow > 0;
        }

        private void allow(Settings settings, int round) {
            int countedTwice = repeatedUploads * SEGMENT_BYTES + doomedBytes;
            int expired = firstWithin(settings.retention(), countedTwice);
            int excess = firstWithin(
                    new Limits(Limits.UNLIMITED, settings.retention().bytes()), countedTwice);
            int movedStart = Math.max(
                    round <= deletionCountsUntilRound ? deletedBelow : 0, settings.copyDisabled() ? expired : 0);
            unprotectedBelow =
                    Math.max(unprotectedBelow, Math.max(expired, Math.min(records.size(), movedStart + excess)));
            if (settings.copies()) {
                offDiskBelow = Math.max(offDiskBelow, firstWithin(settings.local(), doomedBytes));
            }
            if (round == doomedInRound && offDiskBelow == records.size()) {
                unprotectedBelow = records.size();
            }
        }

        /** Kafka deletes a segment for its size only if the rest of the log still reaches the limit. */
        private int firstWithin(Limits limits, int extraBytes) {
            return (int) records.stream()
                    .takeWhile(record -> record.ageDays() > limits.days()
                            || bytes - record.logBytes() + extraBytes >= limits.bytes())
                    .count();
        }
    }

    /** Follows one topic through a script. */
    static TopicModel of(Script script, int topic) {
        TopicModel model = new TopicModel();
        script.rounds().forEach(round -> model.follow(round.steps().get(topic), round.faults()));
        return model;
    }

    private void follow(List<Step> steps, List<Fault> faults) {
        if (faults.stream().anyMatch(fault -> fault.kind().interruptsDeletions())) {
            lastDisturbedRound = Math.max(lastDisturbedRound, round);
        }
        brokersStopInThisRound = faults.stream().anyMatch(fault -> fault.kind().stopsBrokers());
        steps.forEach(step -> step.action().accept(this));
        boolean repeatsUploads = faults.stream().anyMatch(fault -> fault.kind().repeatsUploads());
        for (Partition partition : current().partitions) {
            partition.repeatedUploads += repeatsUploads ? 1 : 0;
            inForce.forEach(settings -> partition.allow(settings, round));
            if (turnedOffInThisRound) {
                partition.withoutObjectBelow = partition.records.size();
            }
        }
        if (!settings().tiered() && faults.stream().anyMatch(fault -> fault.kind() == Fault.Kind.MIGRATION)) {
            current().partitions.forEach(Partition::migrateWhileTieringIsOff);
        }
        for (Incarnation incarnation : incarnations) {
            incarnation.interrupted |= incarnation.lastDeletionRound == round && lastDisturbedRound >= round;
        }
        inForce.subList(0, inForce.size() - 1).clear();
        turnedOffInThisRound = false;
        round++;
    }

    /** Every topic that has had this name, the one that still exists last. */
    List<Incarnation> incarnations() {
        return incarnations;
    }

    /** Whether an object may be undeletable. Kafka stops at it, so timing decides which other objects stay too. */
    boolean mayHaveLockedObjects() {
        return mayHaveLockedObjects;
    }

    /** The latest settings. */
    Settings settings() {
        return inForce.get(inForce.size() - 1);
    }

    private Incarnation current() {
        return incarnations.get(incarnations.size() - 1);
    }

    @Override
    public void create(List<Integer> replicas, Settings settings) {
        incarnations.add(new Incarnation());
        inForce.clear();
        inForce.add(settings);
        turnedOffInThisRound = false;
        addPartition(replicas);
    }

    @Override
    public void delete() {
        deleteAllObjects();
    }

    private void deleteAllObjects() {
        current().fullDeletions++;
        current().lastDeletionRound = round;
    }

    @Override
    public void addPartition(int leader) {
        boolean isReplicated = current().partitions.get(0).brokers.size() > 1;
        addPartition(isReplicated ? List.of(1, 2) : List.of(leader));
    }

    private void addPartition(List<Integer> replicas) {
        Partition partition = new Partition();
        partition.brokers.addAll(replicas);
        current().partitions.add(partition);
    }

    @Override
    public void produce(int partition, int records, int ageDays, Delivery delivery) {
        Partition log = current().partitions.get(partition);
        if (delivery != Delivery.PLAIN && brokersStopInThisRound) {
            log.doubtful.set(log.records.size(), log.records.size() + records);
        }
        for (int i = 0; i < records; i++) {
            log.bytes += RECORD_BYTES;
            log.records.add(new Written(ageDays, log.bytes));
        }
        log.bytes += delivery == Delivery.PLAIN ? 0 : MARKER_BYTES;
    }

    @Override
    public void produceDoomed(int partition, int records, int ageDays) {
        Partition log = current().partitions.get(partition);
        log.doomedBytes += records * RECORD_BYTES;
        log.doomedInRound = round;
    }

    @Override
    public void consume(int partition, int broker) {}

    @Override
    public void deleteRecords(int partition, int lastRecord) {
        Partition log = current().partitions.get(partition);
        log.deletedBelow = Math.max(log.deletedBelow, lastRecord + 1);
        log.deletionCountsUntilRound = round + 1;
    }

    @Override
    public void configure(Settings settings) {
        if (settings().tiered() && !settings.tiered()) {
            turnedOffInThisRound = true;
            deleteAllObjects();
        }
        inForce.add(settings);
    }

    @Override
    public void move(int partition, List<Integer> replicas) {
        Partition log = current().partitions.get(partition);
        log.repeatedUploads++;
        log.brokers.addAll(replicas);
        // A reassignment may end in the next round. If it crosses a deletion, neither broker may feel responsible.
        lastDisturbedRound = round + 1;
    }

    @Override
    public void moveToOtherDirectory(int partition) {
        Partition log = current().partitions.get(partition);
        log.repeatedUploads++;
        log.changedDirectory = true;
    }

    @Override
    public void lockNextUpload() {
        mayHaveLockedObjects = true;
    }

    @Override
    public void leaveStrayLog(long logStartOffset) {}

    @Override
    public void pause(Duration length) {}

    @Override
    public void settle(Duration limit) {}
}
