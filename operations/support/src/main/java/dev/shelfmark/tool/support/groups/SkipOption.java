package dev.shelfmark.tool.support.groups;

import dev.shelfmark.tool.support.console.EscapingWriter;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Option;

/** The option {@code --accept-skipping}, which is the way past the refusal of a {@link GroupGuard}. */
public final class SkipOption {

    static final String NAME = "--accept-skipping";
    static final String ALL = "*";

    /** Not split at commas, which a group's id may contain. */
    @Option(
            names = NAME,
            paramLabel = "GROUP",
            description = "Go on although this group may then skip intact records. Repeat the option for each"
                    + " group, or give '" + ALL + "' for all groups, including those that the command cannot see.")
    private Set<String> groups = new TreeSet<>();

    /** A name with a control character also counts in the escaped form in which the command prints it. */
    boolean accepts(String group) {
        return groups.contains(group) || groups.contains(EscapingWriter.oneLine(group)) || groups.contains(ALL);
    }
}
