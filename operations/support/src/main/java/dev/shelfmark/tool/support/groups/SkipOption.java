package dev.shelfmark.tool.support.groups;

import dev.shelfmark.tool.support.console.EscapingWriter;
import dev.shelfmark.tool.support.console.Shell;
import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;

/** The option {@code --accept-skipping}, which is the way past the refusal of a {@link GroupGuard}. */
public final class SkipOption {

    static final String NAME = "--accept-skipping";
    static final String ALL = "*";

    /** Not split at commas, which a group's id may contain. */
    @Option(
            names = NAME,
            paramLabel = "GROUP",
            description = "Give up offsets although this group may then skip intact records. Repeat the option for each"
                    + " group, or give '" + ALL + "' for all groups, including those that the command cannot see.")
    private Set<String> groups = new TreeSet<>();

    /** Returns the options that accept these groups, ready to be pasted. */
    public static String accepting(Collection<String> groups) {
        return EscapingWriter.oneLine(groups.stream()
                .map(group -> NAME + (group.startsWith("-") ? "=" : " ") + Shell.quote(group))
                .collect(Collectors.joining(" ")));
    }

    public boolean accepts(String group) {
        return groups.contains(group) || acceptsAll();
    }

    boolean acceptsAll() {
        return groups.contains(ALL);
    }
}
