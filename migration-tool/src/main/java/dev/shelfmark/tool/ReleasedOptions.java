package dev.shelfmark.tool;

import dev.shelfmark.tool.check.FindingCause;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The options of the last release that this one spells differently. A command line is translated before it is parsed,
 * so no command declares an old name, and no help shows one. The next minor release empties the table.
 */
final class ReleasedOptions {

    private static final String LAST_USE = "; the old form ends with release 0.4.0";

    private static final Set<String> MIGRATIONS = Set.of("migrate", "rollback");

    private static final Set<String> WITH_BUCKET = Set.of("assess", "check", "clean", "init", "repair", "topics");

    private static final Set<String> WITH_FINDINGS = Set.of("assess", "check", "clean", "repair", "report");
    private static final Set<String> WITH_TABLES = Set.of(
            "check",
            "clean",
            "explain",
            "history",
            "migrate",
            "repair",
            "restore cluster",
            "restore topic",
            "rollback",
            "segments",
            "state",
            "topics");

    private static final List<Alias> TABLE = List.of(
            new RenamedValues(Set.of("check"), "--only", kindsOfFindings()),
            new RenamedValues(Set.of("clean"), "--include", Map.of("UNREADABLE_SEGMENT", "DAMAGED_SEGMENT")),
            new Renamed(MIGRATIONS, "--check", "--dry-run"),
            new BareNumber(MIGRATIONS, "--deadline", "s"),
            new BareNumber(MIGRATIONS, "--wait", "m"),
            new Renamed(WITH_BUCKET, "--bucket-from", "--bucket"),
            new Renamed(WITH_BUCKET, "--s3-endpoint", "--bucket-endpoint"),
            new Renamed(WITH_BUCKET, "--gcs-endpoint", "--bucket-endpoint"),
            new Renamed(WITH_BUCKET, "--azure-endpoint", "--bucket-endpoint"),
            new Renamed(Set.of("topics"), "--aiven-remote-size", "--stored-size=metadata"),
            new Renamed(Set.of("init"), "--cluster-id", "--cluster"),
            new Renamed(Set.of("check"), "--read-data-subset", "--read-data"),
            new Renamed(Set.of("dump"), "--from-time", "--since"),
            new Renamed(Set.of("dump"), "--to-time", "--until"),
            new Renamed(Set.of("restore cluster"), "--silence", "--wait"),
            new Renamed(Set.of("restore finish"), "--timeout", "--wait"),
            new Ignored(WITH_TABLES, "--raw", 0, "--output csv and --output json have exact values"),
            new Ignored(
                    WITH_FINDINGS,
                    "--purge-after",
                    1,
                    "deleted.segments.retention.ms in the configuration file decides"));

    private ReleasedOptions() {}

    /**
     * Returns the arguments as this release spells them.
     *
     * @param command the command's name without "shelfmark", such as "restore topic"
     * @param warnings receives one line for each option that was translated
     */
    static List<String> translate(String command, List<String> arguments, Consumer<String> warnings) {
        // What follows "--" is never an option.
        int end = arguments.contains("--") ? arguments.indexOf("--") : arguments.size();
        List<String> options = new ArrayList<>(arguments.subList(0, end));
        for (Alias alias : TABLE) {
            if (alias.commands().contains(command)) {
                separateValue(alias.option(), options);
                int position = options.indexOf(alias.option());
                if (position >= 0) {
                    alias.translate(options.subList(position, options.size()), warnings);
                }
            }
        }
        options.addAll(arguments.subList(end, arguments.size()));
        return options;
    }

    /** Returns, for each kind of finding that is only a cause now, the kind that it belongs to. */
    private static Map<String, String> kindsOfFindings() {
        return Stream.of(FindingCause.values())
                .filter(cause -> !cause.releasedKind().equals(cause.kind().name()))
                .collect(Collectors.toMap(
                        FindingCause::releasedKind, cause -> cause.kind().name()));
    }

    /** Turns {@code --option=value} into two arguments. */
    private static void separateValue(String option, List<String> arguments) {
        for (int i = 0; i < arguments.size(); i++) {
            if (arguments.get(i).startsWith(option + "=")) {
                arguments.add(i + 1, arguments.get(i).substring(option.length() + 1));
                arguments.set(i, option);
            }
        }
    }

    private sealed interface Alias {
        Set<String> commands();

        String option();

        /** Changes the arguments in place. The first of them is the option. */
        void translate(List<String> arguments, Consumer<String> warnings);
    }

    /** An option that has another name now. */
    private record Renamed(Set<String> commands, String option, String successor) implements Alias {
        @Override
        public void translate(List<String> arguments, Consumer<String> warnings) {
            arguments.set(0, successor);
            warnings.accept(option + " is now " + successor + LAST_USE);
        }
    }

    /** An option that is gone, and that can be left out without harm. */
    private record Ignored(Set<String> commands, String option, int values, String instead) implements Alias {
        @Override
        public void translate(List<String> arguments, Consumer<String> warnings) {
            arguments.subList(0, Math.min(1 + values, arguments.size())).clear();
            warnings.accept(option + " is ignored: " + instead + LAST_USE);
        }
    }

    /** An option that took a number of a fixed unit, and takes a duration now. */
    private record BareNumber(Set<String> commands, String option, String unit) implements Alias {
        @Override
        public void translate(List<String> arguments, Consumer<String> warnings) {
            if (arguments.size() > 1 && arguments.get(1).matches("[0-9]+")) {
                String number = arguments.get(1);
                arguments.set(1, number + unit);
                warnings.accept(option + " " + number + " is now " + option + " " + number + unit + LAST_USE);
            }
        }
    }

    /** An option that takes a list and may be repeated, and some of whose values have other names now. */
    private record RenamedValues(Set<String> commands, String option, Map<String, String> successors) implements Alias {
        @Override
        public void translate(List<String> arguments, Consumer<String> warnings) {
            for (int i = 1; i < arguments.size(); i++) {
                if (arguments.get(i - 1).equals(option)) {
                    arguments.set(
                            i,
                            Stream.of(arguments.get(i).split(",", -1))
                                    .map(value -> successorOf(value, warnings))
                                    .collect(Collectors.joining(",")));
                }
            }
        }

        private String successorOf(String value, Consumer<String> warnings) {
            String successor = successors.get(value.toUpperCase(Locale.ROOT));
            if (successor == null) {
                return value;
            }
            warnings.accept(option + " " + value + " is now " + option + " " + successor + LAST_USE);
            return successor;
        }
    }
}
