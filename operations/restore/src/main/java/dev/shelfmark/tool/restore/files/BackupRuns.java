package dev.shelfmark.tool.restore.files;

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
    private static final String DATED = "(\\d{4}-\\d\\d-\\d\\dT\\d{6}\\.\\d{3}Z)(?:\\.kept-until-([\\d-]{10}))?";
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
     * @param keptUntil the last day of a copy that was kept because a later run had markedly less, or else null
     */
    public record Run(Path path, long takenAtMs, @Nullable String keptUntil) {
        public boolean isKeptAt(long timeMs) {
            return keptUntil != null && keptUntil.compareTo(day(timeMs)) >= 0;
        }
    }

    /** Returns the runs, newest first, without the files of earlier releases. */
    public List<Run> dated() {
        return matching(DATED)
                .map(name -> new Run(
                        file.resolveSibling(name.group()),
                        TIME.parse(name.group(1), Instant::from).toEpochMilli(),
                        name.group(2)))
                .toList();
    }

    /** Returns the runs of all releases. */
    public Stream<Path> all() {
        return Stream.concat(matching(OF_EARLIER_RELEASES), matching(DATED))
                .map(name -> file.resolveSibling(name.group()));
    }

    private Stream<Matcher> matching(String suffix) {
        String[] names = file.resolveSibling(".").toFile().list();
        if (names == null) {
            throw CommandException.usage("cannot list the directory of " + file + ", which has the other backups");
        }
        return Stream.of(names)
                .sorted(Comparator.reverseOrder())
                .map(Pattern.compile(Pattern.quote(file.getFileName() + ".") + "(?:" + suffix + ")")::matcher)
                .filter(Matcher::matches);
    }

    /** Returns the file whose name has this time. */
    public Optional<Path> find(long takenAtMs) {
        return all().filter(List.of(nameOf(takenAtMs), permanentNameOf(takenAtMs))::contains)
                .findFirst();
    }

    public Path nameOf(long takenAtMs) {
        return beside(TIME.format(Instant.ofEpochMilli(takenAtMs)));
    }

    public Path keptNameOf(long takenAtMs, long untilMs) {
        return Path.of(nameOf(takenAtMs) + ".kept-until-" + day(untilMs));
    }

    /** Returns the name that 0.10.0 gave to its copies, which are never deleted. */
    public Path permanentNameOf(long takenAtMs) {
        return beside(TIME.format(Instant.ofEpochMilli(takenAtMs)).replace("-", ""));
    }

    public Path beside(String suffix) {
        return Path.of(file + "." + suffix);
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
