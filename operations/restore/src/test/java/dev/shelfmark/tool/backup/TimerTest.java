package dev.shelfmark.tool.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.restore.files.BackupRuns;
import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.restore.files.SettingsBackup.Log;
import dev.shelfmark.tool.restore.files.SettingsBackup.Position;
import dev.shelfmark.tool.restore.files.SettingsBackup.Topic;
import dev.shelfmark.tool.support.failure.CommandException;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What is left of a timer's runs after days of churn, on a disk that can fill up, and with a clock that can be wrong. */
final class TimerTest {
    private static final long MINUTE = Duration.ofMinutes(1).toMillis();
    private static final long HOUR = 60 * MINUTE;
    private static final long DAY = 24 * HOUR;

    /** Each backup takes one block, so this is the room that the guide asks for. */
    private static final int BLOCKS = 50;

    private static final int BLOCK_BYTES = 4096;

    @AutoClose
    private final FileSystem disk = Jimfs.newFileSystem(Configuration.unix().toBuilder()
            .setAttributeViews("posix")
            .setBlockSize(BLOCK_BYTES)
            .setMaxSize((long) BLOCKS * BLOCK_BYTES)
            .build());

    private final Path file = disk.getPath("/work/settings.json");
    private final Path ballast = disk.getPath("/ballast");

    /** The true time of the run in each file that was ever seen. */
    private final Map<Path, Long> trueTimes = new HashMap<>();

    private final List<String> messages = new ArrayList<>();

    private long nowMs = Shell.NOW.toEpochMilli();
    private long clockErrorMs;
    private long end = 1_000;
    private String group = "billing";
    private int topics = 4;

    /** The backup has its true time in the place of the brokers' address. */
    private void runAfter(long intervalMs) {
        nowMs += intervalMs;
        List<Topic> saved = IntStream.range(0, topics)
                .mapToObj(number -> new Topic(
                        "topic" + number, "id" + number, 1, Map.of(), Set.of(), List.of(new Log(0, end)), List.of()))
                .toList();
        SettingsBackup backup = new SettingsBackup(
                JsonFile.VERSION,
                "c",
                Long.toString(nowMs),
                nowMs + clockErrorMs,
                saved,
                List.of(),
                List.of(),
                Map.of(group, List.of(new Position("topic0", 0, 0, -1, ""))),
                Map.of(),
                Map.of(),
                List.of());
        BackupFiles files = new BackupFiles(file, messages::add);
        EarlierRuns earlier = files.read("c");
        files.change(() -> files.save(backup, earlier, true, true));
    }

    private NavigableSet<Long> survivors() {
        return new BackupRuns(file)
                .all()
                .map(run -> trueTimes.computeIfAbsent(
                        run, path -> Long.valueOf(BackupRuns.read(path).bootstrapServers())))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Another program takes all the room that is left. */
    private void fillDisk() throws IOException {
        Files.deleteIfExists(ballast);
        Files.write(ballast, new byte[(int) Files.getFileStore(file).getUsableSpace()]);
    }

    private void runForWeeks() {
        IntStream.range(0, 40).forEach(day -> runAfter(DAY));
        IntStream.range(0, 90).forEach(run -> runAfter(20 * MINUTE));
    }

    @Test
    void aTimerThatHasFilledItsDiskMakesRoomForItself() throws IOException {
        runForWeeks();
        fillDisk();

        runAfter(20 * MINUTE);

        assertThat(BackupRuns.read(file).takenAtMs()).isEqualTo(nowMs);
        assertThat(survivors()).contains(nowMs);
    }

    @Test
    void aDropOnAFullDiskSpendsTheRoomOnTheRunAndAsksForACopy() throws IOException {
        runForWeeks();
        Path previous = new BackupRuns(file).nameOf(nowMs);
        fillDisk();
        end = 0;

        runAfter(20 * MINUTE);

        assertThat(BackupRuns.read(file).takenAtMs()).isEqualTo(nowMs);
        assertThat(messages).singleElement().asString().contains("copy " + previous + " to another disk now");
        assertThat(previous).exists();
    }

    @Test
    void runsThatFindNoRoomDoNotEatUpTheEarlierOnes() throws IOException {
        runForWeeks();
        int before = survivors().size();
        long lastMs = nowMs;
        topics = 200;

        for (int day = 0; day < 60; day++) {
            fillDisk();
            assertThatThrownBy(() -> runAfter(DAY))
                    .isInstanceOfSatisfying(
                            CommandException.class,
                            failure -> assertThat(failure.steps())
                                    .singleElement()
                                    .asString()
                                    .contains("room for about " + BLOCKS));
        }

        assertThat(survivors()).hasSizeGreaterThanOrEqualTo(before - 4).contains(lastMs);
        Files.delete(ballast);
        topics = 4;
        runAfter(DAY);
    }

    static IntStream seeds() {
        return IntStream.range(0, Integer.getInteger("backup.seeds", 8));
    }

    /** Any moment may turn out to be that of a loss, so we check the one just before each run. */
    @Tag("integration")
    @ParameterizedTest
    @MethodSource("seeds")
    void aRunFromShortlyBeforeAnyLossIsThereForADayAndOneFromTheDayBeforeForAWeek(int seed) throws IOException {
        Random random = new Random(seed * 7_919L);
        long interval = List.of(20, 30, 60).get(random.nextInt(3)) * MINUTE;
        nowMs += random.nextLong(7 * DAY);
        long jump = (seed % 2 == 0 ? 1 : -1)
                * (List.of(HOUR, 3 * HOUR, 2 * DAY, 365 * DAY).get(seed / 2 % 4) + random.nextLong(HOUR));
        long jumpsAt = nowMs + random.nextLong(DAY, 9 * DAY);
        long returnsAt = jumpsAt + random.nextLong(2 * HOUR, random.nextBoolean() ? 5 * HOUR : 3 * DAY);
        long fillsAt = nowMs + random.nextLong(2 * DAY, 9 * DAY);
        long emptiesAt = fillsAt + random.nextLong(2 * DAY);
        List<Long> losses = new ArrayList<>();
        NavigableSet<Long> failures = new TreeSet<>(Set.of(nowMs));

        for (long stopsAt = nowMs + 11 * DAY; nowMs < stopsAt; ) {
            clockErrorMs = jumpsAt <= nowMs && nowMs < returnsAt ? jump : 0;
            churn(random);
            Files.deleteIfExists(ballast);
            if (fillsAt <= nowMs && nowMs < emptiesAt) {
                fillDisk();
            }
            try {
                runAfter(interval);
            } catch (CommandException e) {
                assertThat(ballast).as(e.getMessage()).exists();
                failures.add(nowMs);
            }
            losses.add(nowMs - 1);

            NavigableSet<Long> survivors = survivors();
            assertThat(uncovered(losses, survivors, failures, HOUR + interval, HOUR, DAY))
                    .isEmpty();
            assertThat(uncovered(losses, survivors, failures, DAY + interval, DAY, 7 * DAY))
                    .isEmpty();
        }
    }

    /** Returns the recent losses that have no run shortly before them, although the timer was working at the time. */
    private List<Long> uncovered(
            List<Long> losses, NavigableSet<Long> runs, NavigableSet<Long> failures, long worked, long gap, long age) {
        return losses.stream()
                .filter(loss -> loss >= nowMs - age
                        && failures.subSet(loss - worked, loss).isEmpty()
                        && runs.subSet(loss - gap, loss).isEmpty())
                .toList();
    }

    /** Jobs create and delete topics, console consumers come and go, and disks are lost. */
    private void churn(Random random) {
        end = random.nextInt(50) == 0 ? 0 : end + random.nextInt(100);
        topics = random.nextInt(8) == 0 ? 8 : 4;
        group = random.nextInt(8) == 0 ? "console" + nowMs : group;
    }
}
