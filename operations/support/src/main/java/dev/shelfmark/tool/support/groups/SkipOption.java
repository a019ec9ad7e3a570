package dev.shelfmark.tool.support.groups;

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
            description = "Give up offsets although this group may then skip intact records. Repeat the option for each"
                    + " group, or give '" + ALL + "' for all groups, including those that the command cannot see.")
    private Set<String> groups = new TreeSet<>();

    boolean accepts(String group) {
        return groups.contains(group) || acceptsAll();
    }

    boolean acceptsAll() {
        return groups.contains(ALL);
    }
}
