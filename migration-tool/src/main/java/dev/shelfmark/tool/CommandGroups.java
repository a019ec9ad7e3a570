package dev.shelfmark.tool;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Renders the command list of {@code shelfmark --help}: one line per command, grouped by task. */
final class CommandGroups implements IHelpSectionRenderer {

    private static final int NAME_WIDTH = 16;

    /** Group titles in display order; each maps command names to their descriptions. */
    static final Map<String, Map<String, String>> GROUPS = groups();

    private static Map<String, Map<String, String>> groups() {
        Map<String, Map<String, String>> groups = new LinkedHashMap<>();
        groups.put(
                "Set up",
                lines(
                        "init", "Prepare the store and register a new cluster.",
                        "upgrade-schema", "Bring the schema up to this version.",
                        "state", "Show clusters and brokers, or change a cluster's state."));
        groups.put(
                "Migrate",
                lines(
                        "migrate",
                        "Move a cluster from Kafka's metadata topic to the catalogue.",
                        "rollback",
                        "Move it back to Kafka's metadata topic."));
        groups.put(
                "Audit",
                lines(
                        "explain", "Tell why a topic is not tiered, and what retention deletes.",
                        "topics", "List topics or partitions with their sizes and costs.",
                        "segments", "List the segments and their objects, or look up an offset.",
                        "history", "Show who changed which segment, when, and why.",
                        "report", "Write one HTML page about everything."));
        groups.put(
                "Mend",
                lines(
                        "check",
                        "Find what is wrong, and name what mends it.",
                        "repair",
                        "Mend rows, or recover a lost catalogue from the bucket.",
                        "clean",
                        "Delete objects that nothing needs."));
        groups.put(
                "Recover a lost cluster",
                lines(
                        "backup", "Save topic settings, ACLs, quotas and group offsets.",
                        "restore", "Bring a cluster back from the remote storage, without its disks."));
        return groups;
    }

    private static Map<String, String> lines(String... namesAndLines) {
        Map<String, String> lines = new LinkedHashMap<>();
        for (int i = 0; i < namesAndLines.length; i += 2) {
            lines.put(namesAndLines[i], namesAndLines[i + 1]);
        }
        return lines;
    }

    /** Replaces picocli's own command list. */
    static void show(CommandLine root) {
        root.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, new CommandGroups());
        root.setHelpSectionKeys(root.getHelpSectionKeys().stream()
                .filter(key -> !key.equals(UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING))
                .toList());
    }

    @Override
    public String render(Help help) {
        StringBuilder text = new StringBuilder();
        GROUPS.forEach((group, commands) -> {
            text.append(System.lineSeparator()).append(group).append(':').append(System.lineSeparator());
            commands.forEach((name, line) -> text.append("  ")
                    .append(name)
                    .append(" ".repeat(NAME_WIDTH - name.length()))
                    .append(line)
                    .append(System.lineSeparator()));
        });
        return text.toString();
    }

    static List<String> commands() {
        return GROUPS.values().stream()
                .flatMap(commands -> commands.keySet().stream())
                .toList();
    }
}
