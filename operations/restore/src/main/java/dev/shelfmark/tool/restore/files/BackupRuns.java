package dev.shelfmark.tool.restore.files;

import com.google.common.primitives.Longs;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.ResolverStyle;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Names, finds and reads the runs of {@code backup-settings}, which lie beside its {@code --file}. */
public record BackupRuns(Path file) {
    /** How long the run from before a possible loss is kept, and is offered to a restore. */
    public static final long KEPT_FOR_MS = Duration.ofDays(31).toMillis();

    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HHmmss.SSS'Z'", Locale.ROOT)
            .withResolverStyle(ResolverStyle.LENIENT)
            .withZone(ZoneOffset.UTC);
    private static final String DATED =
            "(\\d{4}-\\d\\d-\\d\\dT\\d{6}\\.\\d{3}Z)(?:\\.series-(\\d{1,9}))?(?:\\.kept-until-([\\d-]{10}))?";
    private static final String OF_EARLIER_RELEASES = "incomplete|\\d{8}T\\d{6}\\.\\d{3}Z";

    /** Follows a symbolic link, unless it leads to a pipe, because the runs lie beside its target. */
    public BackupRuns {
        try {
            file = Files.isSymbolicLink(file) && Files.isRegularFile(file) ? file.toRealPath() : file;
        } catch (IOException e) {
            throw CommandException.usage("cannot read " + file + ": " + FileErrors.reason(e), e);
        }
    }

    /**
     * A file such as {@code settings.json.2026-05-03T101630.000Z}.
     *
     * @param series grows whenever the clock has gone back since the previous run, so that the names still tell in which
     *     order the runs were taken. A name shows its series from the second on.
     * @param keptUntil the last day of a copy that was kept because a later run had markedly less, or else null
     */
    public record Run(
            Path path, int series, long takenAtMs, @Nullable String keptUntil) {
        public static final int FIRST_SERIES = 1;

        /** The order in which the runs were taken. */
        public static final Comparator<Run> OLDEST_FIRST =
                Comparator.comparingInt(Run::series).thenComparingLong(Run::takenAtMs);

        public boolean isAfter(Run other) {
            return OLDEST_FIRST.compare(this, other) > 0;
        }

        public boolean isKeptCopy() {
            return keptUntil != null;
        }

        /** A date that is more than a month away comes from a wrong clock, and does not count. */
        public boolean isKeptAt(long timeMs) {
            return keptUntil != null
                    && keptUntil.compareTo(day(timeMs)) >= 0
                    && keptUntil.compareTo(day(timeMs + KEPT_FOR_MS)) <= 0;
        }
    }

    /** Returns the runs, newest first, without the files of earlier releases. A kept copy precedes its original. */
    public List<Run> dated() {
        return matching(DATED)
                .map(name -> new Run(
                        file.resolveSibling(name.group()),
                        name.group(2) == null ? Run.FIRST_SERIES : Integer.parseInt(name.group(2)),
                        TIME.parse(name.group(1), Instant::from).toEpochMilli(),
                        name.group(3)))
                .sorted(Run.OLDEST_FIRST.reversed())
                .toList();
    }

    /** Returns those of the {@link #dated} runs whose first bytes show that they are this cluster's. */
    public List<Run> datedOf(String clusterId) {
        return dated().stream()
                .filter(run -> clusterOf(run).equals(Optional.of(clusterId)))
                .toList();
    }

    /** Returns the cluster that a run's first bytes name; empty if they cannot be read, or are damaged. */
    public static Optional<String> clusterOf(Run run) {
        return JsonFile.peek(run.path(), "clusterId");
    }

    /** Whether a run's last bytes show that it lacks nothing but the records of deleted topics. */
    public static boolean isComplete(Run run) {
        return JsonFile.peekAtEnd(run.path(), "omissions")
                .filter(omissions -> omissions.stream().allMatch(each -> each.endsWith(SettingsBackup.TOPIC_IS_GONE)))
                .isPresent();
    }

    /** Returns the files of releases before 0.11.0. One that does not tell its time counts as the oldest. */
    public List<Run> undated() {
        return matching(OF_EARLIER_RELEASES)
                .map(name -> file.resolveSibling(name.group()))
                .map(path -> new Run(
                        path,
                        Run.FIRST_SERIES,
                        JsonFile.peek(path, "takenAtMs").map(Longs::tryParse).orElse(0L),
                        null))
                .toList();
    }

    /** Returns the runs of all releases. */
    public Stream<Path> all() {
        return matching(OF_EARLIER_RELEASES + "|" + DATED).map(name -> file.resolveSibling(name.group()));
    }

    private Stream<Matcher> matching(String suffix) {
        Pattern pattern = Pattern.compile(Pattern.quote(file.getFileName() + ".") + "(?:" + suffix + ")");
        try (Stream<Path> files = Files.list(file.resolveSibling("."))) {
            return files
                    .map(path -> String.valueOf(path.getFileName()))
                    .sorted(Comparator.reverseOrder())
                    .map(pattern::matcher)
                    .filter(Matcher::matches)
                    .toList()
                    .stream();
        } catch (IOException e) {
            throw CommandException.usage(
                    "cannot list the directory of " + file + ", which has the other backups: " + FileErrors.reason(e),
                    e);
        }
    }

    /** Returns the run of this time, other than a kept copy. */
    public Optional<Run> find(long takenAtMs) {
        return Stream.concat(dated().stream(), undated().stream())
                .filter(run -> run.takenAtMs() == takenAtMs && !run.isKeptCopy())
                .findFirst();
    }

    /** Names a run that follows the others, whatever its time. */
    public Run after(List<Run> newestFirst, long takenAtMs) {
        if (newestFirst.isEmpty()) {
            return run(Run.FIRST_SERIES, takenAtMs);
        }
        Run previous = newestFirst.get(0);
        return run(previous.series() + (takenAtMs < previous.takenAtMs() ? 1 : 0), takenAtMs);
    }

    public Run run(int series, long takenAtMs) {
        String suffix = TIME.format(Instant.ofEpochMilli(takenAtMs));
        return new Run(
                beside(series == Run.FIRST_SERIES ? suffix : suffix + ".series-" + series), series, takenAtMs, null);
    }

    /** Returns the name of a run in the first series. */
    public Path nameOf(long takenAtMs) {
        return run(Run.FIRST_SERIES, takenAtMs).path();
    }

    /** Returns the name for a copy that is kept from now on. */
    public Path keptNameOf(Run original, long nowMs) {
        Path name = run(original.series(), original.takenAtMs()).path();
        return name.resolveSibling(name.getFileName() + ".kept-until-" + day(nowMs + KEPT_FOR_MS));
    }

    /** Returns the name that 0.10.0 gave to its copies, which are never deleted. */
    public Path permanentNameOf(long takenAtMs) {
        return beside(TIME.format(Instant.ofEpochMilli(takenAtMs)).replace("-", ""));
    }

    public Path beside(String suffix) {
        return file.resolveSibling(file.getFileName() + "." + suffix);
    }

    private static String day(long timeMs) {
        return Formats.day(Instant.ofEpochMilli(timeMs)).toString();
    }

    public static SettingsBackup read(Path path) {
        SettingsBackup backup = JsonFile.read(path, SettingsBackup.class, "backup-settings");
        // In format 2, only the file's name tells.
        return backup.version() < JsonFile.VERSION && path.toString().endsWith(".incomplete")
                ? backup.withOmissions(List.of("an outage was hiding groups or log start offsets"))
                : backup;
    }

    /** Returns {@link SettingsBackup#NONE} with a warning if it cannot, because one damaged run must not block the others. */
    public static SettingsBackup tryToRead(Path path, Messages messages) {
        try {
            return read(path);
        } catch (CommandException e) {
            messages.warning("ignoring a backup: " + e.getMessage());
            return SettingsBackup.NONE;
        }
    }
}
