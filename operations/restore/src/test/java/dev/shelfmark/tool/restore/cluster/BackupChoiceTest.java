package dev.shelfmark.tool.restore.cluster;

import static dev.shelfmark.tool.support.kafka.BrokerStandIn.NO_LEADER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.restore.files.BackupRuns;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.BrokerStandIn;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A timer saves a cluster through good and bad times, and then {@code restore cluster} is given its file. */
final class BackupChoiceTest {
    private static final String GROUPS = "__consumer_offsets";
    private static final String CANDIDATE = "shelfmark restore cluster ";

    @AutoClose
    private final BrokerStandIn broker = new BrokerStandIn();

    private final Path directory;
    private final Shell shell;
    private final Path file;

    /** The log of {@code orders}, as its broker shows it, and where its segments in the bucket end. */
    private long start;

    private long end = 200;
    private long tieredEnd;

    private boolean isInOutage;
    private int names;
    private long revision = 1;

    BackupChoiceTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        shell = new Shell(directory);
        file = directory.resolve("settings.json");
        Files.createFile(Files.createDirectory(directory.resolve("libs")).resolve("kafka-metadata-4.4.0.jar"));
        Files.writeString(directory.resolve("node.properties"), RestoreClusterCommandTest.NODE);
        shell.registered();
        broker.clusterId = Shell.CLUSTER;
        broker.coordinates = true;
        broker.leaders.put("orders", List.of(1));
        broker.groups.putAll(Map.of("billing", 10L, "invoices", 20L, "shipping", 30L));
        tier();
    }

    private void tier() {
        UUID id = UUID.randomUUID();
        List<MetadataEvent> events = List.of(
                new MetadataEvent.AddSegment(
                        SegmentRecord.builder(id, tieredEnd, tieredEnd + 99, LeaderEpochs.of(0, tieredEnd))
                                .build()),
                new MetadataEvent.UpdateSegment(
                        id, SegmentState.COPY_SEGMENT_FINISHED, null, 1, shell.now.toEpochMilli()));
        new SegmentCatalogue(shell.store(), CatalogueSettings.defaults(), CatalogueListener.NONE, Runnable::run)
                .writer()
                .write(
                        new PartitionKey(Shell.CLUSTER, new UUID(1, "orders".hashCode()), 0),
                        "orders",
                        events,
                        Deadline.in(Duration.ofMinutes(1)));
        tieredEnd += 100;
    }

    /** Runs the timer, which must fail in an outage, and at no other time. Returns the run's time. */
    private long backUp(String... more) {
        shell.now = shell.now.plusSeconds(60);
        broker.leaders.put(GROUPS, List.of(isInOutage ? NO_LEADER : 1));
        broker.unlisted.clear();
        if (isInOutage) {
            broker.unlisted.addAll(broker.groups.keySet());
        }
        shell.brokers.logRanges.put(new TopicPartition("orders", 0), new LogRange(start, 0, end));
        shell.run(Stream.concat(
                                Stream.of("backup-settings --bootstrap-server " + broker.address(), "--file=" + file),
                                Stream.of(more))
                        .toArray(String[]::new))
                .exits(isInOutage ? 1 : 0);
        return shell.now.toEpochMilli();
    }

    private void loseDisks() {
        start = 0;
        end = 0;
        broker.groups.clear();
    }

    private Result restore(Path backup, String... more) {
        shell.cluster(new ClusterRecord(
                Shell.CLUSTER,
                ClusterState.RECOVERING,
                ++revision,
                shell.now,
                "ada",
                "",
                CatalogueCondition.RECOVERED));
        return shell.runConfigured(
                List.of(
                        "restore cluster --cluster " + Shell.CLUSTER,
                        "--settings-backup",
                        backup.toString(),
                        "--kafka-home=" + directory,
                        "--nodes=" + directory.resolve("node.properties"),
                        "--to=" + directory.resolve("restored")),
                more);
    }

    private static List<String> commands(Result stop) {
        return stop.exits(1)
                .err()
                .lines()
                .map(String::strip)
                .filter(line -> line.startsWith(CANDIDATE))
                .toList();
    }

    /** The arguments need no quotes here. */
    private Result follow(String command) {
        return shell.run(command.substring("shelfmark ".length()));
    }

    private Result followTheLast(Result stop) {
        List<String> commands = commands(stop);
        return follow(commands.get(commands.size() - 1));
    }

    @Test
    void everydayChangesNeedNoOption() {
        for (int week = 0; week < 6; week++) {
            shell.now = shell.now.plus(Duration.ofDays(7));
            broker.groups.keySet().removeIf(id -> id.startsWith("console"));
            IntStream.range(0, 4).forEach(each -> broker.groups.put("console" + names++, 0L));
            end += 100;
            isInOutage = week == 3;
            backUp();
        }

        assertThat(restore(file).exits(0).err()).contains("groups: 7");
    }

    @Test
    void eachCandidateHasACommandThatChoosesIt() {
        backUp();
        broker.groups.keySet().retainAll(Set.of("billing"));
        backUp();

        Result stop = restore(file);

        assertThat(stop.err()).containsIgnoringWhitespaces("had 1 instead of 3 groups");
        assertThat(commands(stop))
                .map(command -> follow(command).exits(0).err())
                .satisfiesExactly(
                        plan -> assertThat(plan).contains("groups: 1"),
                        plan -> assertThat(plan).contains("groups: 3"));
    }

    @Test
    void aLossIsRememberedAlthoughTheClusterHasGrownAgain() {
        backUp();
        Map<String, Long> groups = Map.copyOf(broker.groups);
        loseDisks();
        backUp();
        end = 900;
        broker.groups.putAll(groups);
        backUp();

        assertThat(followTheLast(restore(file)).exits(0).err()).contains("backup of 2026-05-03 10:16:30");
    }

    @Test
    void aNewerIncompleteFileOfAnEarlierReleaseIsNotIgnored() throws IOException {
        BackupRuns runs = new BackupRuns(file);
        Path first = runs.nameOf(backUp());
        broker.groups.clear();
        broker.groups.put("newcomer", 0L);
        backUp();
        Files.move(file, runs.beside("incomplete"));
        Files.move(first, file);
        for (BackupRuns.Run run : runs.dated()) {
            Files.delete(run.path());
        }

        assertThat(commands(restore(file)))
                .map(command -> follow(command).exits(0).err())
                .satisfiesExactly(
                        plan -> assertThat(plan).contains("groups: 3"),
                        plan -> assertThat(plan).contains("groups: 1"));
    }

    /** Each refused run replaced {@code .incomplete}, so that file may show the logs after they had grown again. */
    @Test
    void aLossThatAnEarlierReleaseRefusedIsRemembered() throws IOException {
        BackupRuns runs = new BackupRuns(file);
        Path good = runs.nameOf(backUp());
        end = 900;
        Files.move(runs.nameOf(backUp()), runs.beside("incomplete"));
        Files.move(good, file, StandardCopyOption.REPLACE_EXISTING);

        backUp();

        assertThat(followTheLast(restore(file)).exits(0).err()).contains("backup of 2026-05-03 10:16:30");
    }

    @ParameterizedTest
    @CsvSource({"30, 1", "32, 0"})
    void aFileOfAnEarlierReleaseIsACandidateForAMonth(int days, int exit) throws IOException {
        BackupRuns runs = new BackupRuns(file);
        long oldMs = backUp();
        Files.move(runs.nameOf(oldMs), runs.permanentNameOf(oldMs));
        Files.delete(file);
        broker.groups.keySet().retainAll(Set.of("billing"));
        backUp();
        for (BackupRuns.Run run : runs.dated()) {
            Files.delete(run.path());
        }
        shell.now = shell.now.plus(Duration.ofDays(days));

        backUp();

        assertThat(restore(file).exits(exit).err()).contains(exit == 0 ? "groups: 1" : "Or use");
    }

    @Test
    void logsThatHaveGrownInANewerIncompleteRunAreNoReasonToStop() {
        backUp();
        end += 100;
        isInOutage = true;
        backUp();

        assertThat(restore(file).exits(0).err()).contains("groups: 3");
    }

    @Test
    void aNewerIncompleteRunWithTwiceTheTopicsIsOffered() {
        backUp();
        broker.leaders.put("payments", List.of(1));
        shell.logEnd("payments", 0, 0);
        isInOutage = true;
        backUp();
        long newestMs = backUp();

        assertThat(commands(restore(file)))
                .hasSize(2)
                .last()
                .asString()
                .contains(new BackupRuns(file).nameOf(newestMs).toString());
    }

    /** A directory of copies that have been collected elsewhere has every run, and perhaps no kept copy. */
    @Test
    void hundredsOfRunsLeaveOneChoiceForEachDrop() throws IOException {
        BackupRuns runs = new BackupRuns(file);
        long firstMs = backUp();
        String first = Files.readString(file);
        for (int hour = 1; hour <= 720; hour++) {
            long timeMs = firstMs + Duration.ofHours(hour).toMillis();
            long endThen = hour <= 696 ? 1_000 + hour : hour - 400;
            shell.now = Instant.ofEpochMilli(timeMs);
            Files.writeString(
                    runs.nameOf(timeMs),
                    first.replace("" + firstMs, "" + timeMs).replace("\"end\":200", "\"end\":" + endThen));
        }
        Files.copy(runs.nameOf(shell.now.toEpochMilli()), file, StandardCopyOption.REPLACE_EXISTING);

        Result stop = restore(file);

        assertThat(commands(stop).size()).isEqualTo(2);
        assertThat(followTheLast(stop).exits(0).err()).contains("backup of 2026-06-01 10:16:30");
    }

    @Test
    void groupsThatVanishDuringAnOutageAreADropAlthoughNoCopyWasKept() throws IOException {
        backUp();
        shell.now = shell.now.plus(Duration.ofHours(1));
        isInOutage = true;
        backUp();
        isInOutage = false;
        Map<String, Long> groups = Map.copyOf(broker.groups);
        broker.groups.clear();
        backUp();
        BackupRuns runs = new BackupRuns(file);
        for (BackupRuns.Run run : runs.dated()) {
            if (run.keptUntil() != null) {
                Files.delete(run.path());
            }
        }
        broker.groups.putAll(groups);
        backUp();

        assertThat(followTheLast(restore(file)).exits(0).err()).contains("backup of 2026-05-03 10:16:30");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, -1, 8_760, -8_760})
    void aClockThatWasWrongForAWhileIsNoDropAndHidesNone(int hours) {
        for (int jump : List.of(0, hours, -hours)) {
            shell.now = shell.now.plus(Duration.ofHours(jump));
            end += 100;
            backUp();
        }
        restore(file).exits(0);
        long lastGoodMs = backUp();
        loseDisks();
        backUp();

        Result stop = restore(file);

        assertThat(stop.err()).containsIgnoringWhitespaces("The timer's clock was wrong");
        assertThat(commands(stop)).hasSize(2);
        assertThat(followTheLast(stop).exits(0).err())
                .contains("backup of " + Formats.time(Instant.ofEpochMilli(lastGoodMs)));
    }

    @Test
    void aLastRunThatIsDatedAheadNamesTheClockAndAWayOn() {
        shell.now = shell.now.plus(Duration.ofHours(1));
        backUp();
        shell.now = Shell.NOW;
        shell.brokers = new MemoryBrokers("another", 1);

        Result stop = restore(file);

        assertThat(stop.err()).containsIgnoringWhitespaces("clock is wrong");
        assertThat(followTheLast(stop).exits(0).err()).contains("groups: 3");
    }

    /** Copies the files that a release has written. The README beside them tells what the cluster went through. */
    private void unpack(String recording) throws Exception {
        Path recorded = Path.of(Objects.requireNonNull(getClass().getResource("/backups/" + recording))
                .toURI());
        try (Stream<Path> files = Files.list(recorded)) {
            for (Path each : files.toList()) {
                Files.copy(each, directory.resolve(each.getFileName()));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.10.0", "0.11.0"})
    void theLastRunBeforeALossThatAnEarlierReleaseSawIsOfferedAfterAWeekOfOurRuns(String release) throws Exception {
        unpack(release + "/after-a-loss");
        end = 2_000;

        for (int day = 0; day < 7; day++) {
            shell.now = shell.now.plus(Duration.ofDays(1));
            backUp();
        }

        assertThat(commands(restore(file)))
                .map(command -> follow(command).exits(0).err())
                .satisfiesExactly(
                        plan -> assertThat(plan).contains("backup of 2026-05-10"),
                        plan -> assertThat(plan).contains("backup of 2026-05-02 10:35:30", "groups: 9"),
                        plan -> assertThat(plan).contains("backup of 2026-05-02 11:35:30", "groups: 3"));
    }

    @ParameterizedTest
    @CsvSource({"0.10.0, 0", "0.11.0, -1"})
    void anEarlierReleasesDirectoryLeadsToTheLastRunBeforeTheLoss(String release, int choice) throws Exception {
        unpack(release + "/after-a-loss");

        List<String> commands = commands(restore(file));

        assertThat(follow(commands.get(Math.floorMod(choice, commands.size())))
                        .exits(0)
                        .err())
                .contains("backup of 2026-05-02 11:35:30");
    }

    @Test
    void theRunsThatAnEarlierReleaseDatedAYearAheadAreNoLossAndTheClockIsNamed() throws Exception {
        unpack("0.11.0/wrong-clock");
        restore(file).exits(0);
        end = 2_000;

        backUp();

        // From now on they pass for older runs, but still seem to follow those that 0.11.0 took after them.
        Result stop = restore(file);
        assertThat(stop.err()).containsIgnoringWhitespaces("The timer's clock was wrong");
        assertThat(follow(commands(stop).get(0)).exits(0).err()).contains("backup of 2026-05-03 10:16:30");
    }

    @Test
    void anOmissionOfRecordsHidesNoDropOfGroups() throws IOException {
        List.of("kept", "scratch").forEach(topic -> broker.leaders.put(topic, List.of(1)));
        backUp();
        broker.leaders.remove("scratch");
        Map<String, Long> groups = Map.copyOf(broker.groups);
        broker.groups.clear();
        backUp("--save-records=scratch");
        broker.groups.putAll(groups);
        backUp("--save-records=scratch");
        for (BackupRuns.Run run : new BackupRuns(file).dated()) {
            if (run.isKeptCopy()) {
                Files.delete(run.path());
            }
        }

        assertThat(followTheLast(restore(file)).exits(0).err()).contains("backup of 2026-05-03 10:16:30");
    }

    @Test
    void aBackupThatIsDatedAheadOutdatesNoFileOfAnEarlierRelease() throws Exception {
        unpack("0.10.0/after-a-loss");
        shell.now = shell.now.plus(Duration.ofDays(365));
        end = 2_000;
        backUp();
        shell.now = Shell.NOW;

        assertThat(commands(restore(file))).anyMatch(command -> command.contains("20260502T103530.000Z"));
    }

    @Test
    void aLinkLeadsToTheRunsBesideItsTarget(@TempDir Path elsewhere) throws IOException {
        backUp();
        broker.groups.clear();
        backUp();

        Result stop = restore(Files.createSymbolicLink(elsewhere.resolve("current.json"), file));

        assertThat(followTheLast(stop).exits(0).err()).contains("groups: 3");
    }

    @Test
    void theLastLineIsNoCommandBecauseAnyCandidateMayBeFromAfterTheLoss() {
        backUp();
        broker.groups.clear();
        broker.groups.putAll(Map.of("first", 0L, "second", 0L));
        backUp();
        broker.groups.remove("second");
        backUp();

        Result stop = restore(file);

        assertThat(commands(stop)).hasSize(3);
        assertThat(stop.err()).endsWith("#choose-a-backup).\n");
    }

    @Test
    void aDeletedTopicOfSaveRecordsNeedsNoOption() {
        List.of("kept", "scratch").forEach(topic -> broker.leaders.put(topic, List.of(1)));
        backUp();
        broker.leaders.remove("scratch");
        backUp("--save-records=scratch");

        assertThat(restore(file).exits(0).err()).containsIgnoringWhitespaces("records of scratch");
    }

    @Test
    void anEndThatTheBackupCouldNotReadIsNamedAsACause() {
        end = tieredEnd;
        backUp();
        tier();
        shell.brokers.unanswered.put(new TopicPartition("orders", 0), OffsetKind.END);
        backUp();

        assertThat(restore(file).exits(1).err()).containsIgnoringWhitespaces("a leader that did not answer");
        restore(file, "--trust-backup").exits(0);
    }

    @Test
    void aDamagedRunIsOnlyAWarning() throws IOException {
        backUp();
        Files.writeString(Path.of(file + ".incomplete"), "{");

        assertThat(restore(file).exits(0).warnings()).singleElement().asString().contains(".incomplete is damaged");
    }

    @Test
    void aFileFromAfterTheLossIsRecognizedWithoutTheOthers() throws IOException {
        loseDisks();
        end = tieredEnd - 1;
        backUp();
        Path alone = Files.copy(file, directory.resolve("copy.json"));

        assertThat(restore(alone).exits(1).err())
                .containsIgnoringWhitespaces("may date from after the loss")
                .endsWith(" --trust-backup\n");
        restore(alone, "--trust-backup").exits(0);
    }

    @Test
    void aLogMayEndWhereItsSegmentsDoAndBeTieredFurtherLater() {
        end = tieredEnd;
        backUp();
        tier();

        restore(file).exits(0);
    }

    @Test
    void aFileThatKnowsNoneOfTheTieredTopicsIsRecognizedToo() throws IOException {
        backUp();
        String id = BackupRuns.read(file).topics().get(0).id();
        Path alone = Files.writeString(
                directory.resolve("copy.json"), Files.readString(file).replace(id, "AAAAAAAAAAcAAAAAAAAABw"));

        assertThat(restore(alone).exits(1).err()).containsIgnoringWhitespaces("may date from after the loss");
    }

    static IntStream seeds() {
        return IntStream.range(0, Integer.getInteger("backup.seeds", 12));
    }

    @Tag("integration")
    @ParameterizedTest
    @MethodSource("seeds")
    void aRestoreOffersARunFromAtMostAnHourBeforeTheLossWhateverTheChurn(int seed) {
        Random random = new Random(seed * 7_919L);
        // This log stays shorter after the loss, whereas the others may grow back.
        broker.leaders.put("quiet", List.of(1));
        shell.logEnd("quiet", 0, 10_000);
        long lastGoodMs = backUp();
        for (int run = random.nextInt(4, 20); run > 0; run--) {
            live(random);
            if (!isInOutage && end >= tieredEnd + 100) {
                tier();
            }
            lastGoodMs = backUp();
        }
        loseDisks();
        shell.logEnd("quiet", 0, 0);
        for (int run = random.nextInt(25); run > 0; run--) {
            live(random);
            backUp();
        }

        Result result = restore(file);

        if (BackupRuns.read(file).takenAtMs() <= lastGoodMs) {
            (result.exit() == 0 ? result : follow(commands(result).get(0))).exits(0);
            return;
        }
        long lossMs = lastGoodMs;
        BackupRuns.Run best = new BackupRuns(file)
                .dated().stream()
                        .filter(run -> run.takenAtMs() <= lossMs)
                        .findFirst()
                        .orElseThrow();
        assertThat(Duration.ofMillis(lossMs - best.takenAtMs())).isLessThan(Duration.ofHours(1));
        assertThat(commands(result))
                .filteredOn(command -> command.contains(best.path().toString()))
                .singleElement()
                .satisfies(command ->
                        follow(command + " --accept-incomplete-backup").exits(0));
    }

    /** Lets time pass, in which clients write, commit, and create and delete topics, and an outage may begin or end. */
    private void live(Random random) {
        shell.now = shell.now.plus(Duration.ofMinutes(19));
        if (random.nextBoolean()) {
            shrink(random);
        }
        end += random.nextInt(150);
        isInOutage = random.nextInt(isInOutage ? 2 : 5) == 0;
        if (random.nextBoolean()) {
            broker.groups.put(random.nextBoolean() ? "billing" : "group" + names++, end);
        }
        if (random.nextInt(4) == 0) {
            String topic = "topic" + names++;
            broker.leaders.put(topic, List.of(1));
            shell.logEnd(topic, 0, 10);
        }
    }

    private void shrink(Random random) {
        switch (random.nextInt(4)) {
            case 0 ->
                new TreeSet<>(broker.groups.keySet())
                        .stream().filter(id -> random.nextInt(3) > 0).forEach(broker.groups::remove);
            case 1 -> broker.leaders.keySet().removeIf(name -> name.startsWith("topic"));
            case 2 -> start = Math.max(start, Math.min(end, tieredEnd) / 2);
            default -> {
                // A kill loses the newest records, and the latest log start offset.
                start /= 2;
                end = Math.max(Math.min(end, tieredEnd), end - 150);
            }
        }
    }
}
