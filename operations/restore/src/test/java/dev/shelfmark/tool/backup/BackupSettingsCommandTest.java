package dev.shelfmark.tool.backup;

import static dev.shelfmark.tool.support.kafka.BrokerStandIn.NO_LEADER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.restore.files.BackupRuns;
import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.kafka.BrokerStandIn;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a backup saves and keeps during an outage, or after a loss. The offsets come from the shell's brokers, and the rest from a stand-in. */
final class BackupSettingsCommandTest {

    private static final String GROUPS = "__consumer_offsets";
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    @AutoClose
    private final BrokerStandIn broker = new BrokerStandIn();

    private final Shell shell;
    private final Path file;

    BackupSettingsCommandTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
        file = directory.resolve("my settings.json");
        broker.coordinates = true;
        broker.leaders.put("orders", List.of(1));
        broker.leaders.put(GROUPS, List.of(1, 1));
        shell.brokers.logRanges.put(ORDERS, new LogRange(150, 0, 200));
    }

    private Result backUp(String... more) {
        shell.now = shell.now.plusSeconds(60);
        return shell.run(Stream.concat(
                        Stream.of("backup-settings --bootstrap-server " + broker.address(), "--file=" + file),
                        Stream.of(more))
                .toArray(String[]::new));
    }

    private static SettingsBackup read(Path backup) {
        return JsonFile.read(backup, SettingsBackup.class, "backup-settings");
    }

    private static SettingsBackup.Log logIn(Path backup) {
        return read(backup).topics().get(0).partitions().get(0);
    }

    private Path latestRun() {
        return new BackupRuns(file).nameOf(shell.now.toEpochMilli());
    }

    private List<Path> keptCopies() {
        return new BackupRuns(file)
                .dated().stream()
                        .filter(run -> run.keptUntil() != null)
                        .map(BackupRuns.Run::path)
                        .toList();
    }

    private void loseGroups() {
        broker.leaders.put(GROUPS, List.of(1, NO_LEADER));
    }

    @Test
    void anUnknownLogStartLeavesTheGoodBackupAlone() throws IOException {
        assertThat(backUp().exits(0).warnings()).isEmpty();
        byte[] good = Files.readAllBytes(file);
        shell.brokers.leaderless.add("orders");

        Result result = backUp().exits(1);

        assertThat(file).hasBinaryContent(good);
        assertThat(logIn(latestRun())).isEqualTo(logIn(file));
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(latestRun())))
                .isEqualTo("rw-------");
        assertThat(result.warnings())
                .containsExactly(
                        "warning: the backup lacks the log start offset of orders-0, because there is no leader");
        assertThat(result.err()).contains("saved in " + latestRun());
    }

    @Test
    void aTopicThatIsDeletedBeforeItsOffsetsAreReadIsLeftOut() {
        saveASecondTopic();
        shell.brokers.leaderless.add("scratch");
        whenSettingsAreRead(() -> broker.leaders.remove("scratch"));

        backUp().exits(0);

        assertThat(read(file).omissions()).isEmpty();
        assertThat(read(file).topics()).extracting(SettingsBackup.Topic::name).containsExactly("orders");
    }

    @Test
    void aTopicThatCannotBeDescribedIsLeftOutOnlyIfItIsNoLongerListed() {
        saveASecondTopic();
        broker.topicErrors.put("scratch", Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(backUp().exits(1).err()).contains("scratch, because it is being created or deleted");
        assertThat(read(file).topics()).hasSize(2);
        whenSettingsAreRead(() -> broker.leaders.remove("scratch"));

        backUp().exits(0);

        assertThat(read(file).topics()).extracting(SettingsBackup.Topic::name).containsExactly("orders");
    }

    /** A broker with outdated metadata may have answered the second listing. */
    @Test
    void aTopicThatWasReadWholeIsSavedAlthoughItIsNoLongerListed() {
        saveASecondTopic();
        whenSettingsAreRead(() -> broker.leaders.remove("scratch"));

        backUp().exits(0);

        assertThat(read(file).topics()).extracting(SettingsBackup.Topic::name).containsExactly("orders", "scratch");
    }

    private void saveASecondTopic() {
        broker.leaders.put("scratch", List.of(1));
        shell.brokers.logRanges.put(new TopicPartition("scratch", 0), new LogRange(0, 0, 10));
        backUp().exits(0);
    }

    private void whenSettingsAreRead(Runnable change) {
        broker.onRequest = request -> {
            if (request == ApiKeys.DESCRIBE_CONFIGS) {
                change.run();
            }
        };
    }

    @Test
    void aFirstBackupIsWrittenDuringAnOutageAndSaysWhatItLacks() {
        loseGroups();

        assertThat(backUp().exits(1).warnings()).singleElement().asString().contains("groups", GROUPS + "-1");

        assertThat(logIn(file)).isEqualTo(new SettingsBackup.Log(150, 200));
        assertThat(file).content().contains("\"omissions\":[\"the backup lacks any groups");
        broker.leaders.put(GROUPS, List.of(1, 1));
        backUp().exits(0);
        assertThat(file).content().contains("\"omissions\":[]");
    }

    @Test
    void aFirstBackupIsWrittenAlthoughATopicWithRecordsHasNoLeader() {
        broker.cleanupPolicy = "compact";
        broker.leaders.put("orders", List.of(NO_LEADER));
        shell.brokers.leaderless.add("orders");

        backUp("--save-records=orders").exits(1);

        assertThat(file).content().contains("the backup lacks the current records of orders");
    }

    @Test
    void aFirstBackupIsWrittenAlthoughABrokerDoesNotListItsGroups() {
        broker.support(ApiKeys.LIST_GROUPS, new ListGroupsResponseData().setErrorCode(Errors.REQUEST_TIMED_OUT.code()));

        backUp().exits(1);

        assertThat(read(file).omissions()).singleElement().asString().contains("does not list its groups");
    }

    @Test
    void aFirstBackupHasTheGroupsWhoseCoordinatorAnswers() {
        broker.groups.putAll(Map.of("billing", 160L, "invoices", 165L, "shipping", 170L));
        short late = Errors.REQUEST_TIMED_OUT.code();
        broker.support(
                ApiKeys.OFFSET_FETCH,
                new OffsetFetchResponseData()
                        .setGroups(List.of(
                                new OffsetFetchResponseGroup()
                                        .setGroupId("billing")
                                        .setErrorCode(late),
                                new OffsetFetchResponseGroup()
                                        .setGroupId("invoices")
                                        .setErrorCode(late),
                                new OffsetFetchResponseGroup().setGroupId("shipping"))));

        backUp().exits(1);

        assertThat(read(file).groups()).containsOnlyKeys("shipping");
        assertThat(read(file).omissions()).singleElement().asString().contains("groups billing, invoices,");
    }

    @Test
    void aFirstBackupIsWrittenAlthoughALeaderDoesNotServeItsRecords() throws IOException {
        broker.cleanupPolicy = "compact";
        broker.withholdsEnds = true;
        Path client = Files.writeString(file.resolveSibling("client.properties"), "default.api.timeout.ms=5000");

        backUp("--save-records=orders", "--command-config=" + client).exits(1);

        assertThat(read(file).omissions()).singleElement().asString().contains("the current records of orders");
    }

    @Test
    void aRunSavesNothingWhileAnotherIsWriting() throws IOException {
        backUp().exits(0);
        byte[] good = Files.readAllBytes(file);

        try (FileChannel other =
                FileChannel.open(Path.of(file + ".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            other.lock();
            assertThat(backUp().exits(1).err()).contains("another run");
        }

        assertThat(file).hasBinaryContent(good);
        assertThat(backUp().exits(0).warnings()).as("a file without a lock").isEmpty();
    }

    @Test
    void aLockThatCannotBeTakenAtAllStopsNoBackup() throws IOException {
        Files.createDirectory(Path.of(file + ".lock"));

        assertThat(backUp().exits(0).warnings()).singleElement().asString().contains("cannot lock");

        assertThat(logIn(file)).isEqualTo(new SettingsBackup.Log(150, 200));
    }

    /** Kafka lists every group to a login that may describe the cluster. */
    @Test
    void aListedGroupThatIsHiddenFailsTheRunButLeavesAFirstBackup() {
        broker.groups.putAll(Map.of("billing", 160L, "shipping", 170L));
        broker.onRequest = request -> {
            if (request == ApiKeys.FIND_COORDINATOR) {
                broker.hidden.add("billing");
            }
        };

        backUp().exits(1);

        assertThat(read(file).groups()).containsOnlyKeys("shipping");
        assertThat(read(file).omissions()).singleElement().asString().contains("describe the groups billing.");
    }

    @Test
    void anOutageThatHidesAllGroupsEndsByItself() throws IOException {
        broker.groups.putAll(Map.of("billing", 160L, "shipping", 170L));
        backUp().exits(0);
        broker.leaders.put(GROUPS, List.of(NO_LEADER, NO_LEADER));
        broker.unlisted.addAll(broker.groups.keySet());
        isKeptOut();
        broker.unlisted.clear();
        broker.leaders.put(GROUPS, List.of(1, 1));

        backUp().exits(0);
    }

    @Test
    void anEndThatIsUnknownAfterALongOutageIsNoLoss() {
        backUp().exits(0);
        loseGroups();
        shell.brokers.logRanges.put(ORDERS, new LogRange(150, 0, 900));
        backUp().exits(1);
        broker.leaders.put(GROUPS, List.of(1, 1));
        shell.brokers.unanswered.put(ORDERS, OffsetKind.END);

        backUp().exits(0);

        assertThat(logIn(file)).isEqualTo(new SettingsBackup.Log(150, 900));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLeaderThatComesOrGoesWhileTheGroupsAreListedCountsAsMissing(boolean comes) {
        broker.leaders.put(GROUPS, List.of(comes ? NO_LEADER : 1));
        broker.onRequest = request -> {
            if (request == ApiKeys.LIST_GROUPS) {
                broker.leaders.put(GROUPS, List.of(comes ? 1 : NO_LEADER));
            }
        };

        assertThat(backUp().exits(1).err()).contains("lacks any groups that are stored in " + GROUPS + "-0");
    }

    @Test
    void anUnknownEndIsOnlyAWarningAndKeepsTheStart() {
        shell.brokers.unanswered.put(ORDERS, OffsetKind.END);

        assertThat(backUp().exits(0).warnings()).singleElement().asString().contains("orders-0", "where the log ends");

        assertThat(logIn(file)).isEqualTo(SettingsBackup.Log.withoutEnd(150));
    }

    /** Runs a backup that must leave the file alone, and returns its errors. */
    private String isKeptOut() throws IOException {
        byte[] good = Files.readAllBytes(file);
        Result result = backUp();
        assertThat(file).hasBinaryContent(good);
        assertThat(read(latestRun()).takenAtMs()).isEqualTo(shell.now.toEpochMilli());
        return result.exits(1).err();
    }

    @Test
    void anUnknownEndDoesNotHideThatTheLogShrinks() throws IOException {
        backUp().exits(0);
        shell.brokers.unanswered.put(ORDERS, OffsetKind.END);
        backUp().exits(0);
        shell.brokers.unanswered.clear();
        shell.brokers.logRanges.put(ORDERS, new LogRange(150, 0, 180));

        assertThat(backUp().exits(0).err()).contains("orders-0 ends at 180");
    }

    @Test
    void aLogStartFollowsExpiryButIsNotSetBack() {
        backUp().exits(0);
        shell.brokers.logRanges.put(ORDERS, new LogRange(200, 0, 200));
        backUp().exits(0);
        shell.brokers.logRanges.put(ORDERS, new LogRange(100, 0, 210));

        assertThat(backUp().exits(0).warnings()).isEmpty();

        assertThat(logIn(file)).isEqualTo(new SettingsBackup.Log(200, 210));
    }

    @Test
    void aSavedGroupStaysWhileKafkaListsItNowhere() {
        broker.groups.put("billing", 160L);
        broker.groups.put("shipping", 170L);
        backUp().exits(0);
        broker.unlisted.add("billing");
        broker.groups.put("billing", 165L);

        backUp().exits(0);

        assertThat(read(file).groups().get("billing"))
                .map(SettingsBackup.Position::offset)
                .containsExactly(165L);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aNewGroupIsFoundAlthoughOneListOmitsIt(int listing) {
        broker.groups.put("billing", 160L);
        broker.onRequest = request -> {
            broker.unlisted.clear();
            if (broker.requests.count(ApiKeys.LIST_GROUPS) == listing) {
                broker.unlisted.add("billing");
            }
        };

        backUp().exits(0);

        assertThat(read(file).groups()).containsOnlyKeys("billing");
    }

    @Test
    void anOutageIsNoticedByALoginThatCannotSeeTheGroupsLeaders() throws IOException {
        broker.hidden.add(GROUPS);
        broker.groups.put("billing", 160L);
        broker.groups.put("shipping", 170L);
        backUp().exits(0);
        broker.unlisted.add("billing");
        broker.onRequest = request -> broker.coordinates = broker.requests.count(ApiKeys.OFFSET_FETCH) < 2;

        assertThat(isKeptOut()).contains("groups billing, because their coordinator does not answer");
        assertThat(isKeptOut()).as("although the previous run lacks it too").contains("groups billing");
    }

    @Test
    void topicsAndGroupsThatAreDeletedTogetherWithTheirAclsFailNoRun() {
        broker.leaders.put("payments", List.of(1));
        broker.groups.putAll(Map.of("billing", 160L, "shipping", 170L));
        backUp().exits(0);

        broker.leaders.remove("payments");
        broker.hidden.addAll(List.of("payments", "billing"));

        assertThat(backUp().exits(0).err()).contains("1 instead of 2 topics, 1 instead of 2 groups");
        assertThat(read(file).groups()).containsOnlyKeys("shipping");
    }

    @Test
    void aTopicThatAnAclHidesFailsTheRunUntilTheLoginMaySeeIt() throws IOException {
        backUp().exits(0);
        broker.leaders.put("payments", List.of(1));
        broker.hidden.add("payments");

        assertThat(isKeptOut()).contains("may not describe payments", "docs/guides/acls.md");

        broker.hidden.clear();
        backUp().exits(0);
        assertThat(read(file).topics()).hasSize(2);
    }

    @Test
    void neitherADeletedTopicsLogNorAHiddenTopicOfKafkasOwnFailsTheRun() {
        broker.deletedLogs.add("scratch");
        for (String own : List.of("__transaction_state", MetadataTopic.NAME)) {
            broker.leaders.put(own, List.of(1));
            broker.hidden.add(own);
        }

        assertThat(backUp().exits(0).warnings()).isEmpty();
    }

    @Test
    void aBrokerThatDoesNotNameItsLogsIsOnlyAWarning() {
        broker.answerWith(
                ApiKeys.DESCRIBE_LOG_DIRS,
                request -> request.getErrorResponse(Errors.CLUSTER_AUTHORIZATION_FAILED.exception())
                        .data());

        assertThat(backUp().exits(0).warnings()).singleElement().asString().contains("whether ACLs hide topics");
    }

    /** A position that is newer than the saved state would make an application skip the records in between. */
    @Test
    void groupsAreSavedBeforeTopics() {
        List<ApiKeys> order = new CopyOnWriteArrayList<>();
        broker.onRequest = order::add;

        backUp().exits(0);

        assertThat(order).containsSubsequence(ApiKeys.LIST_GROUPS, ApiKeys.DESCRIBE_CONFIGS);
    }

    @Test
    void aLogThatStartsAtZeroHasAKnownStart() {
        shell.brokers.logRanges.put(ORDERS, new LogRange(0, 0, 200));
        assertThat(backUp().exits(0).warnings()).isEmpty();
        assertThat(logIn(file)).isEqualTo(new SettingsBackup.Log(0, 200));

        shell.brokers.unanswered.put(ORDERS, OffsetKind.END);
        backUp().exits(0);
        assertThat(logIn(file)).isEqualTo(new SettingsBackup.Log(0, 200));
    }

    @Test
    void aFailedLookupOfTheGroupsLeadersLeavesTheGoodBackupAlone() throws IOException {
        backUp().exits(0);
        byte[] good = Files.readAllBytes(file);
        broker.topicErrors.put(GROUPS, Errors.UNKNOWN_SERVER_ERROR);

        Result result = backUp();

        assertThat(file).hasBinaryContent(good);
        assertThat(result.exits(ExitCode.KAFKA.code()).err()).contains("describe the topic " + GROUPS);
    }

    @Test
    void aClusterThatHasNeverHadAGroupIsComplete() {
        broker.leaders.remove(GROUPS);

        assertThat(backUp().exits(0).warnings()).isEmpty();
    }

    @Test
    void aLoginThatCannotSeeTheGroupsLeadersIsToldSo() {
        loseGroups();
        broker.hidden.add(GROUPS);

        assertThat(backUp().exits(0).warnings()).singleElement().asString().contains("may not describe " + GROUPS);
    }

    @Test
    void everyRunIsSavedUnderItsTime() throws IOException {
        backUp().exits(0);
        byte[] first = Files.readAllBytes(file);
        backUp().exits(0);

        assertThat(Path.of(file + ".2026-05-03T101630.000Z")).hasBinaryContent(first);
        assertThat(Path.of(file + ".2026-05-03T101730.000Z")).hasSameBinaryContentAs(file);
        assertThat(new BackupRuns(file).all()).hasSize(2);
    }

    @Test
    void theTimerGoesOnAfterTheLastGroupsHaveGone() throws IOException {
        broker.groups.putAll(Map.of("billing", 160L, "shipping", 170L));
        backUp().exits(0);
        byte[] good = Files.readAllBytes(file);
        broker.groups.clear();
        Path kept = Path.of(file + ".2026-05-03T101630.000Z.kept-until-2026-06-03");

        assertThat(backUp().exits(0).warnings()).singleElement().asString().contains("groups", kept.toString());

        broker.groups.put("invoices", 180L);
        assertThat(backUp().exits(0).warnings()).isEmpty();
        assertThat(read(file).groups()).containsOnlyKeys("invoices");
        assertThat(kept).hasBinaryContent(good);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(kept)))
                .isEqualTo("rw-------");
    }

    @Test
    void aPredecessorStaysForAMonthFromTheLossHoweverOldItIs() {
        broker.groups.putAll(Map.of("billing", 160L, "invoices", 165L, "shipping", 170L));
        backUp().exits(0);
        broker.groups.keySet().retainAll(Set.of("billing"));
        shell.now = shell.now.plus(Duration.ofDays(100));

        assertThat(backUp().exits(0).err()).contains("1 instead of 3 groups");

        backUpDaily(31);
        assertThat(keptCopies()).map(path -> read(path).groups().size()).containsExactly(3);
        backUpDaily(1);
        assertThat(keptCopies()).isEmpty();
    }

    private void backUpDaily(int days) {
        for (int day = 0; day < days; day++) {
            shell.now = shell.now.plus(Duration.ofDays(1));
            backUp().exits(0);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {365, -365})
    void runsWithAWrongClockDeleteNoKeptCopy(int days) {
        backUp().exits(0);
        shell.brokers.logRanges.put(ORDERS, new LogRange(0, 0, 0));
        backUp().exits(0);

        for (int jump : List.of(days, -days)) {
            shell.now = shell.now.plus(Duration.ofDays(jump));
            assertThat(backUp().exits(0).warnings())
                    .hasSize(jump < 0 ? 1 : 0)
                    .allMatch(warning -> warning.contains("clock"));
            for (int run = 0; run < 3; run++) {
                assertThat(backUp().exits(0).warnings()).isEmpty();
            }

            assertThat(keptCopies()).map(path -> logIn(path).end()).containsExactly(200L);
        }
    }

    @Test
    void theRunsAndCopiesOfAClockThatWasAheadGoLikeAllOthers() {
        shell.now = Shell.NOW.plus(Duration.ofDays(365));
        backUp().exits(0);
        shell.brokers.logRanges.put(ORDERS, new LogRange(0, 0, 0));
        backUp().exits(0);
        shell.now = Shell.NOW;

        backUpDaily(43);

        assertThat(new BackupRuns(file).dated()).allMatch(run -> run.takenAtMs() <= shell.now.toEpochMilli());
    }

    @ParameterizedTest
    @ValueSource(strings = {"--wait=1s", "--save-records=scratch"})
    void anIncompleteRunDoesNotDisplaceItsHoursLastCompleteOne(String option) {
        saveASecondTopic();
        broker.leaders.put("payments", List.of(1));
        shell.logEnd("payments", 0, 0);
        broker.leaders.remove("scratch");
        backUp(option).exits(0);
        Path complete = latestRun();
        loseGroups();
        backUp(option).exits(1);
        Path last = latestRun();
        broker.leaders.put(GROUPS, List.of(1, 1));
        shell.now = shell.now.plus(Duration.ofHours(1));

        for (int run = 0; run < 4; run++) {
            backUp(option).exits(0);
        }

        assertThat(new BackupRuns(file).all()).hasSize(5).contains(complete, last);
    }

    private Result seeAnotherConsoleConsumer() {
        broker.groups.clear();
        broker.groups.put("console" + shell.now.toEpochMilli(), 0L);
        return backUp().exits(0);
    }

    @Test
    void churnDisplacesNoKeptCopy() {
        seeAnotherConsoleConsumer();
        shell.brokers.logRanges.put(ORDERS, new LogRange(0, 0, 0));
        backUp().exits(0);
        Path named = keptCopies().get(0);
        shell.brokers.logRanges.put(ORDERS, new LogRange(0, 0, 900));

        for (int run = 0; run < 6; run++) {
            seeAnotherConsoleConsumer();
        }

        assertThat(keptCopies()).hasSize(3).contains(named);
    }

    @Test
    void whileThreeCopiesAreKeptTheWarningsCommandSavesThePreviousRun() throws Exception {
        for (int run = 0; run < 4; run++) {
            seeAnotherConsoleConsumer();
        }
        List<Path> copies = keptCopies();
        Path previous = latestRun();
        shell.brokers.logRanges.put(ORDERS, new LogRange(0, 0, 0));

        String warning = backUp().exits(0).warnings().get(0);

        assertThat(warning).contains("orders-0 ends at 0", "now: cp ");
        Process copying = new ProcessBuilder("sh", "-c", warning.substring(warning.indexOf("now: cp ") + 5)).start();
        assertThat(copying.onExit().get(1, TimeUnit.MINUTES).exitValue()).isZero();
        for (int run = 0; run < 4; run++) {
            seeAnotherConsoleConsumer();
        }
        assertThat(keptCopies()).isEqualTo(copies);
        assertThat(previous).doesNotExist();
        assertThat(logIn(Path.of(previous + ".saved")).end()).isEqualTo(200);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void brokersThatReturnEmptyOneByOneDisplaceNoRunFromBeforeTheLoss(boolean isOutage) {
        int logs = 5;
        broker.leaders.put("orders", Collections.nCopies(logs, 1));
        IntStream.range(0, logs).forEach(number -> shell.logEnd("orders", number, 200));
        backUp().exits(0);
        List<Long> good = new ArrayList<>(List.of(shell.now.toEpochMilli()));
        if (isOutage) {
            loseGroups();
            backUp().exits(1);
            good.add(shell.now.toEpochMilli());
        }

        for (int number = 0; number < logs; number++) {
            shell.logEnd("orders", number, 0);
            if (number == logs - 1) {
                broker.leaders.put(GROUPS, List.of(1, 1));
            }
            backUp();
        }

        assertThat(read(file).takenAtMs()).isEqualTo(shell.now.toEpochMilli());
        assertThat(keptCopies()).hasSize(3).map(path -> read(path).takenAtMs()).containsAll(good);
    }

    @Test
    void anOutageThatHidesGroupsUsesUpNoKeptCopy() throws IOException {
        broker.groups.put("billing", 160L);
        backUp().exits(0);
        broker.unlisted.add("billing");
        broker.leaders.put(GROUPS, List.of(NO_LEADER, NO_LEADER));

        isKeptOut();

        assertThat(keptCopies()).isEmpty();
    }

    @Test
    void aLossAfterALongOutageKeepsTheLastWholeRunAndTheLastRun() {
        backUp().exits(0);
        loseGroups();
        shell.brokers.logRanges.put(ORDERS, new LogRange(150, 0, 900));
        for (int week = 0; week < 7; week++) {
            shell.now = shell.now.plus(Duration.ofDays(7));
            backUp().exits(1);
        }
        broker.leaders.put(GROUPS, List.of(1, 1));
        shell.brokers.logRanges.put(ORDERS, new LogRange(0, 0, 0));

        backUp().exits(0);

        assertThat(keptCopies()).map(path -> logIn(path).end()).containsExactly(900L, 200L);
    }

    @Test
    void aLogThatLosesItsEndCostsNoOtherLogItsStart() {
        TopicPartition other = new TopicPartition("orders", 1);
        broker.leaders.put("orders", List.of(1, 1));
        shell.brokers.logRanges.put(other, new LogRange(0, 0, 50));
        backUp().exits(0);
        shell.brokers.logRanges.put(ORDERS, new LogRange(0, 0, 200));
        shell.brokers.logRanges.put(other, new LogRange(0, 0, 45));

        backUp().exits(0);

        assertThat(read(file).topics().get(0).partitions())
                .containsExactly(new SettingsBackup.Log(150, 200), new SettingsBackup.Log(0, 45));
    }

    @Test
    void theOldStartOfALogThatWasEmptiedDuringAnOutageHidesNoNewRecords() {
        backUp().exits(0);
        loseGroups();
        for (long end : List.of(10L, 300L)) {
            shell.brokers.logRanges.put(ORDERS, new LogRange(0, 0, end));
            backUp().exits(1);
        }
        broker.leaders.put(GROUPS, List.of(1, 1));

        backUp().exits(0);

        assertThat(logIn(file)).isEqualTo(new SettingsBackup.Log(0, 300));
    }

    @Test
    void aTieredEndIsKeptUntilTheLogStartPassesIt() {
        var saved = new SettingsBackup.Log(0, 10, 8);

        assertThat(EarlierRuns.continued(saved, new SettingsBackup.Log(4, 12, 0))
                        .tieredEnd())
                .isEqualTo(8);
        assertThat(EarlierRuns.continued(saved, new SettingsBackup.Log(8, 12, 8))
                        .tieredEnd())
                .isEqualTo(-1);
    }

    @Test
    void aDeletedTopicOfSaveRecordsFailsNoRunButATypoFailsAll() {
        saveASecondTopic();
        broker.leaders.remove("scratch");

        for (int week = 0; week < 7; week++) {
            shell.now = shell.now.plus(Duration.ofDays(7));
            assertThat(backUp("--save-records=scratch").exits(0).err()).contains("no longer show that topic");
        }
        for (int run = 0; run < 2; run++) {
            assertThat(backUp("--save-records=scartch").exits(1).err()).contains("Correct --save-records");
            assertThat(read(latestRun()).topics()).hasSize(1);
        }
    }

    @Test
    void recordsThatCannotBeSavedCostNothingElse() {
        broker.groups.put("billing", 160L);

        backUp("--save-records=orders").exits(1);

        assertThat(read(file).groups()).containsOnlyKeys("billing");
        assertThat(read(file).omissions()).singleElement().asString().contains("records of orders", "not compacted");
    }

    @Test
    void aRunThatIsOvertakenSavesNothing() throws IOException {
        backUp().exits(0);
        byte[] good = Files.readAllBytes(file);
        Path ofTheOther = latestRun();
        Path held = Files.move(ofTheOther, file.resolveSibling("held"));
        whenSettingsAreRead(() -> held.toFile().renameTo(ofTheOther.toFile()));

        assertThat(backUp().exits(1).err()).contains("another run");

        assertThat(file).hasBinaryContent(good);
        backUp().exits(0);
    }

    @Test
    void aDamagedRunStopsNoBackup() throws IOException {
        backUp().exits(0);
        loseGroups();
        backUp().exits(1);
        Path damaged = Files.writeString(latestRun(), "{\"version\":3,");
        broker.leaders.put(GROUPS, List.of(1, 1));

        assertThat(backUp().exits(0).warnings()).singleElement().asString().contains(damaged + " is damaged");
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 150})
    void aFileThatIsCutOffIsSetAsideAndReplaced(int length) throws IOException {
        backUp().exits(0);
        String damaged = Files.readString(file).substring(0, length);
        Files.writeString(file, damaged);
        shell.brokers.logRanges.put(ORDERS, new LogRange(0, 0, 0));

        assertThat(backUp().exits(0).err()).contains(file + " is damaged", "orders-0 ends at 0");

        assertThat(file).hasSameBinaryContentAs(latestRun());
        assertThat(Path.of(latestRun() + ".damaged")).hasContent(damaged);
    }

    @ParameterizedTest
    @ValueSource(strings = {"node.id=1", "{\"version\":3,\"clusterId\":\"another\",\"bootstrapServers\":"})
    void aFileThatMayBeSomethingElseStaysAndTheRunsAreSavedBesideIt(String other) throws IOException {
        Files.writeString(file, other);

        for (int run = 0; run < 2; run++) {
            assertThat(backUp().exits(1).err()).contains("saved in " + latestRun(), "move it away");
            assertThat(read(latestRun()).omissions()).isEmpty();
            assertThat(file).hasContent(other);
        }

        Files.move(file, file.resolveSibling("away"));
        backUp().exits(0);
    }

    @Test
    void whatAKilledRunHasLeftGoesButNotWhatAnotherCommandIsWriting() throws IOException {
        FileTime old = FileTime.from(shell.now.minus(Duration.ofDays(2)));
        Path left = Files.setLastModifiedTime(Files.createFile(file.resolveSibling(".shelfmark-1.tmp")), old);
        Path unrelated = Files.setLastModifiedTime(Files.createFile(file.resolveSibling("notes.tmp")), old);
        Path inUse = Files.setLastModifiedTime(
                Files.createFile(file.resolveSibling(".shelfmark-2.tmp")), FileTime.from(shell.now));

        backUp().exits(0);

        assertThat(List.of(left, unrelated, inUse)).filteredOn(Files::exists).containsExactly(unrelated, inUse);
    }

    @Tag("integration")
    @Test
    void recordsThatWouldOverfillTheFileCostNothingElse() throws IOException {
        broker.cleanupPolicy = "compact";
        MemoryRecords large = MemoryRecords.withRecords(
                BrokerStandIn.END - 1, Compression.gzip().build(), new SimpleRecord(new byte[1], new byte[16_777_000]));
        broker.answerWith(ApiKeys.FETCH, request -> {
            var all = ((FetchRequestData) request.data()).topics();
            if (all.isEmpty()) {
                return new FetchResponseData();
            }
            var asked = all.get(0);
            var partition = new FetchResponseData.PartitionData()
                    .setHighWatermark(BrokerStandIn.END)
                    .setRecords(
                            asked.partitions().get(0).fetchOffset() < BrokerStandIn.END ? large : MemoryRecords.EMPTY);
            return new FetchResponseData()
                    .setResponses(List.of(new FetchResponseData.FetchableTopicResponse()
                            .setTopicId(asked.topicId())
                            .setPartitions(List.of(partition))));
        });
        List<String> topics = IntStream.rangeClosed(11, 22)
                .mapToObj(number -> "state" + number)
                .toList();
        topics.forEach(topic -> broker.leaders.put(topic, List.of(1)));
        topics.forEach(topic -> shell.logEnd(topic, 0, BrokerStandIn.END));

        Result result = backUp("--save-records=" + String.join(",", topics)).exits(1);

        assertThat(result.warnings())
                .containsExactly("warning: the backup lacks the records of state22, because the file is full");
        assertThat(Files.size(file)).isBetween(234L << 20, 256L << 20);
    }

    @Test
    void anotherClusterNeitherReplacesNorThinsOutOurRuns() throws IOException {
        backUp().exits(0);
        Path run = latestRun();
        broker.clusterId = "another";
        assertThat(backUp().exits(1).err()).contains(file + " is the backup of cluster c,");
        Files.delete(file);

        assertThat(backUp().exits(1).err()).contains(run + " is the backup of cluster c,");

        assertThat(new BackupRuns(file).all()).containsExactly(run);
    }

    @ParameterizedTest
    @ValueSource(ints = {-30, 90})
    void anotherClustersRunAmongOursNeitherGoesNorTakesAPlace(int seconds) throws IOException {
        backUp().exits(0);
        backUp().exits(0);
        BackupRuns runs = new BackupRuns(file);
        Path foreign = Files.writeString(
                runs.nameOf(shell.now.plusSeconds(seconds).toEpochMilli()),
                Files.readString(file).replace("\"clusterId\":\"c\"", "\"clusterId\":\"another\""));

        for (int run = 0; run < 5; run++) {
            assertThat(backUp().exits(0).warnings()).isEmpty();
        }

        assertThat(runs.all()).hasSize(4).contains(foreign);
    }

    @Test
    void aRunThatWasKilledBeforeItsDatedCopyIsThinnedOutLikeAnyOther() throws IOException {
        backUp().exits(0);
        backUp().exits(0);
        Path missing = latestRun();
        Files.delete(missing);

        backUp().exits(0);
        assertThat(missing).exists();

        for (int run = 0; run < 3; run++) {
            backUp().exits(0);
        }
        assertThat(new BackupRuns(file).all()).hasSize(3);
    }

    /** Each bit says whether one of the files exists. */
    @ParameterizedTest
    @CsvSource({"2, 1", "2, 2", "2, 3", "3, 1", "3, 3", "3, 7", "3, 14", "3, 15", "3, 17"})
    void theFilesOfEarlierReleasesAllStay(int format, int present) throws IOException {
        String json = """
                {"version": %s, "clusterId": "c", "bootstrapServers": "", "takenAtMs": %s, "acls": [], "quotas": [],
                 "groups": {}, %s "topics": [{"name": "orders", "id": "%s", "replicationFactor": 1, "config": {},
                 "inherited": [], "records": [], "partitions": [{"start": 160, "end": 170%s}]}]}
                """;
        LongFunction<String> backup = time -> json.formatted(
                format,
                time,
                format == 2 ? "" : "\"shareGroups\": {}, \"shareGroupSettings\": {}, \"omissions\": [],",
                new Uuid(1, "orders".hashCode()),
                format == 2 ? "" : ", \"tieredEnd\": -1");
        List<Map.Entry<String, String>> files = List.of(
                Map.entry("", backup.apply(2_000)),
                Map.entry(".incomplete", backup.apply(3_000)),
                Map.entry(".refused", "{\"version\":3,\"atMs\":3000,\"losses\":[\"a\"],\"hasEmptiedLogs\":false}"),
                Map.entry(".19700101T000001.000Z", backup.apply(1_000)),
                Map.entry(".incomplete", "{\"version\":3,"));
        List<String> contents = new ArrayList<>();
        for (int bit = 0; bit < files.size(); bit++) {
            if ((present >> bit & 1) == 1) {
                Files.writeString(
                        Path.of(file + files.get(bit).getKey()), files.get(bit).getValue());
                contents.add(files.get(bit).getValue());
            }
        }

        for (int week = 0; week < 7; week++) {
            backUp().exits(0);
            shell.now = shell.now.plus(Duration.ofDays(7));
        }

        assertThat(logIn(file)).isEqualTo(new SettingsBackup.Log(160, 200));
        try (Stream<Path> left = Files.list(file.resolveSibling("."))) {
            assertThat(left).map(Files::readString).containsAll(contents);
        }
    }
}
