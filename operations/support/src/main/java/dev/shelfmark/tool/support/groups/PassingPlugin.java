package dev.shelfmark.tool.support.groups;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The releases of the plugin that take consumers past a gap between two segments, so that no group needs a guard. */
public final class PassingPlugin {

    public static final String VERSION = "0.11.0";

    /** What a command says about such gaps if it cannot ask the brokers for their version. */
    public static final String NEEDED = "consumers get past a gap between two segments only on brokers that use the"
            + " catalogue, with the plugin " + VERSION + " or newer";

    private static final Pattern RELEASE = Pattern.compile("(\\d{1,9})\\.(\\d{1,9})\\b.*");

    private PassingPlugin() {}

    /** Whether a heartbeat's version is such a release. A version that we cannot read is not. */
    public static boolean includes(String version) {
        Matcher release = RELEASE.matcher(version);
        return release.matches()
                && (Integer.parseInt(release.group(1)) > 0 || Integer.parseInt(release.group(2)) >= 11);
    }
}
