package dev.shelfmark.tool.backup;

import static dev.shelfmark.tool.support.kafka.BrokerStandIn.NO_LEADER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.kafka.BrokerStandIn;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which file a backup replaces during an outage, or after a loss. The offsets come from the shell's brokers, and the rest from a stand-in. */
final class BackupSettingsCommandTest {

    private static final String GROUPS = "__consumer_offsets";
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    @AutoClose
    private final BrokerStandIn broker = new BrokerStandIn();

    private final Shell shell;
    private final Path file;
    private final Path incomplete;

    BackupSettingsCommandTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
        file = directory.resolve("my settings.json");
        incomplete = directory.resolve("my settings.json.incomplete");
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
        assertThat(logIn(incomplete)).isEqualTo(logIn(file));
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(incomplete)))
                .isEqualTo("rw-------");
        assertThat(result.warnings())
                .containsExactly(
                        "warning: the backup lacks the log start offset of orders-0, because there is no leader");
        assertThat(result.err()).contains("saved in " + incomplete);
    }

    @Test
    void aTopicThatIsDeletedBeforeItsOffsetsAreReadIsLeftOut() {
        saveASecondTopic();
        shell.brokers.leaderless.add("scratch");
        whenSettingsAreRead(() -> broker.leaders.remove("scratch"));

        assertThat(backUp().exits(0).warnings()).isEmpty();

        assertThat(read(file).topics()).extracting(SettingsBackup.Topic::name).containsExactly("orders");
    }

    @Test
    void aTopicThatCannotBeDescribedIsLeftOutOnlyIfItIsNoLongerListed() {
        saveASecondTopic();
        broker.topicErrors.put("scratch", Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(backUp().exits(4).err()).contains("scratch is being created or deleted");
        assertThat(read(file).topics()).hasSize(2);
        whenSettingsAreRead(() -> broker.leaders.remove("scratch"));

        backUp().exits(0);

        assertThat(read(file).topics()).extracting(SettingsBackup.Topic::name).containsExactly("orders");
    }

    @Test
    void aTopicThatIsHiddenDuringTheRunIsNotTakenForDeleted() {
        saveASecondTopic();
        shell.brokers.leaderless.add("scratch");
        whenSettingsAreRead(() -> broker.hidden.add("scratch"));

        assertThat(backUp().exits(1).warnings()).singleElement().asString().contains("describe the topics scratch");

        assertThat(read(file).topics()).hasSize(2);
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

    @Test
    void anUnreadableIncompleteFileStopsNoRunAndIsNotReplaced() throws IOException {
        backUp().exits(0);
        Files.writeString(incomplete, "{\"version\":3,");
        Files.setLastModifiedTime(incomplete, FileTime.fromMillis(0));

        assertThat(backUp().exits(0).warnings()).singleElement().asString().contains(incomplete + " is damaged");
        loseGroups();
        isKeptOut();

        assertThat(Path.of(incomplete + ".19700101T000000.000Z")).hasContent("{\"version\":3,");
    }

    @Test
    void acceptingALossKeepsTheStartsThatAKillHasSetBack() throws IOException {
        refuseAShrunkLogBesideOneAtZero();

        backUp("--accept-loss").exits(0);

        assertThat(read(file).topics().get(0).partitions())
                .containsExactly(new SettingsBackup.Log(150, 190), new SettingsBackup.Log(150, 210));
    }

    @Test
    void onceALogWasEmptiedNoSavedStartHidesNewRecords() throws IOException {
        refuseAShrunkLogBesideOneAtZero();
        // Only a later run sees that this log was emptied.
        shell.brokers.logRanges.put(ORDERS, new LogRange(0, 0, 160));
        backUp().exits(1);
        shell.brokers.logRanges.put(ORDERS, new LogRange(0, 0, 300));

        backUp("--accept-loss").exits(0);

        assertThat(read(file).topics().get(0).partitions())
                .containsExactly(new SettingsBackup.Log(0, 300), new SettingsBackup.Log(0, 210));
    }

    @Test
    void theRunThatAcceptsALossMayBeTheFirstToSeeAnEmptiedLog() {
        TopicPartition busy = new TopicPartition("orders", 1);
        broker.leaders.put("orders", List.of(1, 1));
        shell.brokers.logRanges.put(busy, new LogRange(150, 0, 200));
        backUp().exits(0);
        shell.brokers.logRanges.put(ORDERS, new LogRange(0, 0, 10));
        shell.brokers.logRanges.put(busy, new LogRange(0, 0, 300));

        backUp("--accept-loss").exits(0);

        assertThat(read(file).topics().get(0).partitions())
                .containsExactly(new SettingsBackup.Log(0, 10), new SettingsBackup.Log(0, 300));
    }

    private void refuseAShrunkLogBesideOneAtZero() throws IOException {
        TopicPartition second = new TopicPartition("orders", 1);
        broker.leaders.put("orders", List.of(1, 1));
        shell.brokers.logRanges.put(second, new LogRange(150, 0, 200));
        backUp().exits(0);
        shell.brokers.logRanges.put(ORDERS, new LogRange(100, 0, 190));
        shell.brokers.logRanges.put(second, new LogRange(0, 0, 210));
        isKeptOut();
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
    void anEmptiedClusterDoesNotReplaceAnIncompleteFirstBackup() throws IOException {
        loseGroups();
        backUp().exits(1);
        broker.leaders.put(GROUPS, List.of(1, 1));
        shell.brokers.logRanges.put(ORDERS, new LogRange(0, 0, 0));

        assertThat(isKeptOut()).contains("at 0 instead of 200");
    }

    /** Release 0.9.10 leaves such a file after an outage. */
    @Test
    void anEmptiedClusterIsNoFirstBackupBesideAnIncompleteFile() throws IOException {
        backUp().exits(0);
        Files.move(file, incomplete);
        shell.brokers.logRanges.put(ORDERS, new LogRange(0, 0, 0));

        backUp().exits(1);

        assertThat(file).doesNotExist();
        assertThat(logIn(incomplete)).isEqualTo(new SettingsBackup.Log(150, 200));
        backUp("--accept-loss").exits(0);
    }

    /** Lets another run's file appear while the next run is reading the cluster. */
    private void appearsMeanwhile(Path target) throws IOException {
        Path held = Files.move(target, target.resolveSibling("held"));
        broker.onRequest = request -> {
            if (request == ApiKeys.DESCRIBE_ACLS) {
                assertThat(held.toFile().renameTo(target.toFile())).isTrue();
            }
        };
    }

    @Test
    void anIncompleteFirstBackupDoesNotReplaceTheWholeOneOfAnOverlappingRun() throws IOException {
        backUp().exits(0);
        byte[] whole = Files.readAllBytes(file);
        appearsMeanwhile(file);
        loseGroups();

        Result result = backUp().exits(1);

        assertThat(file).hasBinaryContent(whole);
        assertThat(result.err()).contains("another run");
        broker.onRequest = request -> {};
        broker.leaders.put(GROUPS, List.of(1, 1));
        backUp().exits(0);
    }

    @Test
    void aSlowRunDoesNotEndTheRefusalOfAnOverlappingOne() throws IOException {
        backUp().exits(0);
        shell.brokers.logRanges.put(ORDERS, new LogRange(0, 0, 0));
        isKeptOut();
        Path refused = Path.of(file + ".refused");
        appearsMeanwhile(refused);
        shell.brokers.logRanges.put(ORDERS, new LogRange(150, 0, 200));

        assertThat(backUp().exits(1).err()).contains("another run");

        assertThat(refused).exists();
    }

    @Test
    void aLossIsRefusedUntilItIsAcceptedAlthoughTheLogHasGrownAgain() throws IOException {
        backUp().exits(0);
        shell.brokers.logRanges.put(ORDERS, new LogRange(0, 0, 0));
        isKeptOut();
        shell.brokers.logRanges.put(ORDERS, new LogRange(0, 0, 300));

        assertThat(isKeptOut()).contains("at 0 instead of 200", "--accept-loss");

        backUp("--accept-loss").exits(0);
        assertThat(logIn(file)).as("the old start would hide new records").isEqualTo(new SettingsBackup.Log(0, 300));
        backUp().exits(0);
    }

    @Test
    void vanishedGroupsAreRememberedAlthoughOneHasCommittedAgain() throws IOException {
        broker.groups.putAll(Map.of("billing", 160L, "shipping", 170L));
        backUp().exits(0);
        broker.groups.clear();
        isKeptOut();
        broker.groups.put("billing", 200L);

        assertThat(isKeptOut()).contains("all groups have lost their offsets");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anOutageOrAnAclThatHidesAllGroupsEndsByItself(boolean isOutage) throws IOException {
        broker.groups.putAll(Map.of("billing", 160L, "shipping", 170L));
        backUp().exits(0);
        if (isOutage) {
            broker.leaders.put(GROUPS, List.of(NO_LEADER, NO_LEADER));
        }
        Set<String> absent = isOutage ? broker.unlisted : broker.hidden;
        absent.addAll(broker.groups.keySet());
        isKeptOut();
        absent.clear();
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

    @Test
    void aLossThatOnlyTheIncompleteFileShowsKeepsBothFiles() throws IOException {
        backUp().exits(0);
        byte[] whole = Files.readAllBytes(file);
        loseGroups();
        shell.brokers.logRanges.put(ORDERS, new LogRange(150, 0, 900));
        backUp().exits(1);
        byte[] newer = Files.readAllBytes(incomplete);
        broker.leaders.put(GROUPS, List.of(1, 1));

        for (long end : List.of(300L, 1_000L)) {
            shell.brokers.logRanges.put(ORDERS, new LogRange(0, 0, end));
            assertThat(backUp().exits(1).err()).contains("at 300 instead of 900");
            assertThat(file).hasBinaryContent(whole);
            assertThat(incomplete).hasBinaryContent(newer);
        }

        backUp("--accept-loss").exits(0);
        assertThat(Path.of(file + ".20260503T101630.000Z")).hasBinaryContent(whole);
        assertThat(Path.of(file + ".20260503T101730.000Z")).hasBinaryContent(newer);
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
        assertThat(incomplete).doesNotExist();
    }

    /** Runs a backup that must leave the file alone, and returns its errors. */
    private String isKeptOut() throws IOException {
        byte[] good = Files.readAllBytes(file);
        Result result = backUp();
        assertThat(file).hasBinaryContent(good);
        assertThat(read(incomplete).takenAtMs()).isEqualTo(shell.now.toEpochMilli());
        return result.exits(1).err();
    }

    @Test
    void aLogThatHasShrunkIsSavedOnlyByTheAdvisedCommand() throws IOException {
        backUp().exits(0);
        byte[] good = Files.readAllBytes(file);
        shell.brokers.logRanges.put(ORDERS, new LogRange(0, 0, 3));

        assertThat(isKeptOut())
                .contains("orders-0 (at 3 instead of 200)")
                .contains(" shelfmark backup-settings --bootstrap-server " + broker.address() + " '--file=" + file
                        + "' --accept-loss\n");

        backUp("--accept-loss").exits(0);
        assertThat(logIn(file)).isEqualTo(new SettingsBackup.Log(0, 3));
        assertThat(read(file).omissions()).isEmpty();
        assertThat(Path.of(file + ".20260503T101630.000Z")).hasBinaryContent(good);
        backUp().exits(0);
    }

    @Test
    void anUnknownEndDoesNotHideThatTheLogShrinks() throws IOException {
        backUp().exits(0);
        shell.brokers.unanswered.put(ORDERS, OffsetKind.END);
        backUp().exits(0);
        shell.brokers.unanswered.clear();
        shell.brokers.logRanges.put(ORDERS, new LogRange(150, 0, 180));

        assertThat(isKeptOut()).contains("at 180 instead of 200");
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
    void oneGroupMayGoButNotAll() throws IOException {
        broker.groups.put("billing", 160L);
        broker.groups.put("shipping", 170L);
        backUp().exits(0);
        broker.groups.remove("shipping");
        backUp().exits(0);
        assertThat(read(file).groups()).containsOnlyKeys("billing");

        broker.groups.clear();

        assertThat(isKeptOut()).contains("all groups have lost their offsets", "--accept-loss");
    }

    /** Gives each partition of the groups' topic a first record of this time. */
    private void groupsLogBegins(Instant time) {
        for (int number = 0; number < 2; number++) {
            shell.brokers.timestamps.put(
                    new TopicPartition(GROUPS, number), new TreeSet<>(Set.of(time.toEpochMilli())));
        }
    }

    @Test
    void theOnlyGroupMayNotGoTogetherWithItsLog() throws IOException {
        broker.groups.put("billing", 160L);
        backUp().exits(0);
        broker.groups.clear();
        groupsLogBegins(shell.now.plusSeconds(1));
        assertThat(isKeptOut()).contains("all groups have lost their offsets");
    }

    @Test
    void theOnlyGroupMayGoIfItsLogHasSurvived() {
        groupsLogBegins(shell.now);
        broker.groups.put("billing", 160L);
        backUp().exits(0);
        broker.groups.clear();

        backUp().exits(0);

        assertThat(read(file).groups()).isEmpty();
    }

    @Test
    void severalGroupsMayNotAllGoAtOnce() throws IOException {
        groupsLogBegins(shell.now);
        broker.groups.putAll(Map.of("billing", 160L, "shipping", 170L));
        backUp().exits(0);
        broker.groups.clear();

        assertThat(isKeptOut()).contains("all groups have lost their offsets");
    }

    @Test
    void theOnlyTopicMayGoUnlessTheClusterWasFormattedAgain() throws IOException {
        Instant longAgo = shell.now;
        backUp().exits(0);
        broker.leaders.remove("orders");
        groupsLogBegins(shell.now.plusSeconds(1));
        assertThat(isKeptOut()).contains("none of the saved topics");

        groupsLogBegins(longAgo);
        backUp().exits(0);

        assertThat(read(file).topics()).isEmpty();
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
    }

    @Test
    void hiddenTopicsAndGroupsAreNotTakenForDeletedOnes() throws IOException {
        broker.leaders.put("payments", List.of(1));
        broker.leaders.put("retired", List.of(1));
        broker.groups.put("billing", 160L);
        broker.groups.put("shipping", 170L);
        backUp().exits(0);
        broker.leaders.remove("retired");
        backUp().exits(0);

        broker.hidden.addAll(List.of("payments", "billing"));

        assertThat(isKeptOut()).contains("describe the topics payments.", "describe the groups billing.");
        assertThat(backUp("--accept-loss").exits(0).out()).contains("kept the previous backup");
        assertThat(read(file).omissions()).as("a restore stops at these").hasSize(2);
    }

    @Test
    void anOutageCannotBeAccepted() {
        backUp().exits(0);
        long good = shell.now.toEpochMilli();
        loseGroups();

        backUp("--accept-loss").exits(1);

        assertThat(read(file).takenAtMs()).isEqualTo(good);
    }

    @Test
    void anEmptiedClusterDoesNotReplaceTheBackupOfALongOutage() {
        backUp().exits(0);
        loseGroups();
        shell.brokers.logRanges.put(ORDERS, new LogRange(150, 0, 900));
        backUp().exits(1);
        shell.brokers.logRanges.put(ORDERS, new LogRange(0, 0, 0));

        assertThat(backUp().exits(1).err()).contains("so it was not saved");

        assertThat(logIn(incomplete)).isEqualTo(new SettingsBackup.Log(150, 900));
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
    void eachFileIsReplacedOnlyByItsOwnKind() {
        backUp().exits(0);
        loseGroups();
        backUp().exits(1);
        backUp().exits(1);
        long duringTheOutage = shell.now.toEpochMilli();
        broker.leaders.put(GROUPS, List.of(1, 1));

        backUp().exits(0);

        assertThat(read(incomplete).takenAtMs()).isEqualTo(duringTheOutage);
        assertThat(read(file).takenAtMs()).isEqualTo(shell.now.toEpochMilli());
    }

    @Test
    void anotherClusterReplacesNoIncompleteBackup() throws IOException {
        loseGroups();
        backUp().exits(1);
        Files.move(file, incomplete);
        byte[] onlyBackup = Files.readAllBytes(incomplete);
        broker.clusterId = "another";
        backUp().exits(1);
        assertThat(read(file).clusterId()).isEqualTo("another");

        assertThat(backUp().exits(1).err()).contains(incomplete + " is the backup of cluster c,");

        assertThat(incomplete).hasBinaryContent(onlyBackup);
    }

    @Test
    void anotherClusterLeavesNoIncompleteBackupBesideOurs() {
        backUp().exits(0);
        loseGroups();
        broker.clusterId = "another";

        assertThat(backUp().exits(1).err()).contains(file + " is the backup of cluster c,", ".incomplete file");

        assertThat(incomplete).doesNotExist();
    }
}
