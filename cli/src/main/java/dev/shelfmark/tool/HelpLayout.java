package dev.shelfmark.tool;

import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_EXIT_CODE_LIST_HEADING;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_FOOTER;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_OPTION_LIST;

import dev.shelfmark.tool.support.failure.ExitCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Orders the help: what a command does, its examples and its main options, and only then all other options. */
final class HelpLayout {

    private static final String OVERVIEW = """

            Start here (these only read, and need no database):
              assess           Show what is wrong, and whether migrating would help.
              explain          Show why a topic is not tiered, and what retention deletes.
              check            Find problems and suggest fixes.
              monitor          Keep checking, and serve the results to Prometheus.

            Set up:
              init             Prepare the store and register a new cluster.
              check-broker     Test whether a broker is ready to start with the plugin.
              upgrade-schema   Upgrade the database schema to this release.
              state            Show clusters and brokers, or change a cluster's state.
              completion       Print the script for tab completion in Bash.

            Migrate:
              migrate          Move a cluster from Kafka's metadata topic to the catalogue.
              rollback         Move a cluster back to Kafka's metadata topic.

            Audit:
              topics           List topics or partitions with their sizes and costs.
              segments         List segments and their objects, or look up an offset.
              history          Show who changed which segment, when, and why.
              dump             Print tiered records as JSON lines, without a broker.
              report           Write an HTML report of the catalogue.

            Repair:
              replicas         List late replicas, or replace them.
              repair           Repair rows, end a quarantine, or recover a lost catalogue.
              clean            Delete orphaned objects from the bucket.

            Recover a lost cluster or topic:
              backup-settings  Save topic settings, ACLs, quotas and group offsets.
              restore          Restore a cluster or a deleted topic from the bucket.
            """;

    /** Options that many commands share, or that few runs need, under their heading. */
    record Group(String heading, List<String> options) {}

    /** An option that is in no group, or is required, is a main option. */
    static final List<Group> GROUPS = List.of(
            new Group(
                    "Where to look, unless the configuration file says so",
                    List.of("--bootstrap-server", "--command-config", "--bucket", "--config")),
            new Group("Output", List.of("--output", "--wide", "--columns", "--each", "--show-custom-metadata")),
            new Group("Details of the store", List.of("--user", "--password-file", "--cluster")),
            new Group("Reading segments", List.of("--compare", "--read-data", "--verify-keys", "--broker-config")),
            new Group(
                    "Details of the bucket",
                    List.of(
                            "--prefix",
                            "--bucket-endpoint",
                            "--s3-region",
                            "--s3-addressing",
                            "--layout",
                            "--aiven-custom-metadata",
                            "--inventory")),
            new Group(
                    "Overriding a safety check",
                    List.of(
                            "--absent",
                            "--accept-data-loss",
                            "--accept-fewer-replicas",
                            "--accept-gaps",
                            "--accept-incomplete-backup",
                            "--accept-late-replicas",
                            "--accept-later-start",
                            "--accept-missing-offsets",
                            "--accept-skipping",
                            "--accept-unknown-topics",
                            "--broker-runs-as-root",
                            "--brokers-are-gone",
                            "--no-broker-check",
                            "--no-bucket-check",
                            "--replace-records",
                            "--share-groups",
                            "--skip-missing",
                            "--skip-record",
                            "--trust-backup",
                            "--uploaded-before",
                            "--trust-bucket",
                            "--unknown-topics")),
            new Group("General", List.of("--debug", "--help", "--version")),
            new Group(
                    "Tuning",
                    List.of(
                            "--age",
                            "--stalled-after",
                            "--wait",
                            "--deadline",
                            "--rows-per-second",
                            "--requests",
                            "--readers",
                            "--mib-per-second",
                            "--read-timeout",
                            "--work-directory",
                            "--skipped-events")));

    private static final Set<String> DECISIONS = Set.of("--yes", "--dry-run");
    private static final String SECTION_KEY_GROUPS = "groups";

    private HelpLayout() {}

    /** Lays out the help of a command and of all below it. */
    static void apply(CommandSpec command) {
        UsageMessageSpec usage = command.usageMessage();
        Map<String, String> codes = new LinkedHashMap<>();
        for (ExitCode exitCode : ExitCode.values()) {
            codes.put(" " + exitCode.code(), exitCode.meaning());
        }
        usage.exitCodeListHeading("%nExit codes:%n").exitCodeList(codes);
        usage.abbreviateSynopsis(true).commandListHeading("%nCommands:%n");

        List<String> sections = new ArrayList<>(usage.sectionKeys());
        sections.remove(SECTION_KEY_FOOTER);
        sections.add(sections.indexOf(SECTION_KEY_EXIT_CODE_LIST_HEADING), SECTION_KEY_GROUPS);
        // The examples of the top command come after its list of commands.
        String afterExamples = command.parent() == null ? SECTION_KEY_GROUPS : SECTION_KEY_OPTION_LIST;
        sections.add(sections.indexOf(afterExamples), SECTION_KEY_FOOTER);
        usage.sectionKeys(sections);
        usage.sectionMap().put(SECTION_KEY_OPTION_LIST, help -> section(help, "Options", mainOptions(command)));
        usage.sectionMap().put(SECTION_KEY_GROUPS, HelpLayout::groups);
        if (command.parent() == null) {
            usage.sectionMap().remove(SECTION_KEY_COMMAND_LIST_HEADING);
            usage.sectionMap().put(SECTION_KEY_COMMAND_LIST, help -> OVERVIEW);
        }
        command.subcommands().values().forEach(subcommand -> apply(subcommand.getCommandSpec()));
    }

    /** Returns the main options: first the required ones, then those that decide whether anything is changed. */
    static List<OptionSpec> mainOptions(CommandSpec command) {
        return command.options().stream()
                .filter(option -> GROUPS.stream().noneMatch(group -> isIn(group, option)))
                .sorted(Comparator.comparing((OptionSpec option) -> !option.required())
                        .thenComparing(option -> !DECISIONS.contains(option.longestName())))
                .toList();
    }

    private static String groups(Help help) {
        return GROUPS.stream()
                .map(group -> section(help, group.heading(), optionsIn(group, help.commandSpec())))
                .collect(Collectors.joining());
    }

    private static List<OptionSpec> optionsIn(Group group, CommandSpec command) {
        return command.options().stream()
                .filter(option -> isIn(group, option))
                .sorted(Comparator.comparing(option -> group.options().indexOf(option.longestName())))
                .toList();
    }

    private static boolean isIn(Group group, OptionSpec option) {
        return !option.required() && group.options().contains(option.longestName());
    }

    private static String section(Help help, String heading, List<OptionSpec> options) {
        if (options.isEmpty()) {
            return "";
        }
        Help.Layout layout = help.createDefaultLayout();
        layout.addOptions(options, help.parameterLabelRenderer());
        return help.createHeading("%n" + heading + ":%n") + layout;
    }
}
