package dev.shelfmark.compat.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.check.finding.FindingCause;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Links within the documentation, and from messages, help, scripts and alert rules, have a target. */
final class LinksTest {

    private static final Pattern LINK = Pattern.compile("\\]\\(([^)\\s]+)\\)");
    private static final Pattern NAMED_IN_CODE = Pattern.compile("docs/[\\w/-]+\\.md(?:#[\\w-]+)?");
    private static final Pattern CONCATENATION = Pattern.compile("\"\\s*\\+\\s*\"");
    private static final Pattern ANCHOR = Pattern.compile("<a id=\"([\\w-]+)\">");
    private static final Pattern HEADING = Pattern.compile("(?m)^#{1,6} +(.+?)\\s*$");

    private final Map<Path, Set<String>> anchors = new HashMap<>();

    @Test
    void relativeLinksAndAnchorsResolve() {
        List<String> broken = new ArrayList<>();
        for (Path page : Pages.all()) {
            Matcher links = LINK.matcher(Pages.prose(page));
            while (links.find()) {
                String link = links.group(1);
                if (!link.contains("://") && !link.startsWith("mailto:") && !resolves(page, link)) {
                    broken.add(Pages.ROOT.relativize(page) + ": " + link);
                }
            }
        }
        assertThat(broken).isEmpty();
    }

    @Test
    void pagesNamedInMessagesHelpAndAlertsExist() {
        List<Path> files = new ArrayList<>(Pages.sources());
        files.addAll(Pages.files("distribution/observability", ""));
        files.addAll(Pages.files("distribution/kubernetes", ""));
        files.addAll(Pages.files("bin", ""));
        files.addAll(Pages.files(".github", ""));
        // The pages quote messages.
        files.addAll(Pages.files("docs", ".md"));
        List<String> broken = new ArrayList<>();
        for (Path source : files) {
            // A long message is split into several literals, possibly in the middle of a page's name.
            Matcher named = NAMED_IN_CODE.matcher(
                    CONCATENATION.matcher(Pages.read(source)).replaceAll(""));
            while (named.find()) {
                if (!resolves(Pages.ROOT.resolve("README.md"), named.group())) {
                    broken.add(Pages.ROOT.relativize(source) + ": " + named.group());
                }
            }
        }
        assertThat(broken).isEmpty();
    }

    /** The alerts about findings link to the row of the finding's kind. */
    @Test
    void everyAlertAndEverySeriousKindOfFindingHasItsRow() {
        String rules = Pages.read(Pages.ROOT.resolve("distribution/observability/prometheus-alerts.yml"));
        Set<String> rows = anchorsOf(Pages.ROOT.resolve("docs/reference/findings.md"));

        assertThat(List.of(rules.split("- alert: ", -1)).stream().skip(1))
                .allMatch(alert -> alert.contains("runbook_url: "));
        assertThat(Stream.of(FindingCause.values()))
                .filteredOn(cause -> cause.severity() != FindingCause.Severity.WARNING
                        || rules.contains(cause.kind().name()))
                .allMatch(cause -> rows.contains(cause.kind().name().toLowerCase(Locale.ROOT)));
    }

    private boolean resolves(Path page, String link) {
        int hash = link.indexOf('#');
        String file = hash < 0 ? link : link.substring(0, hash);
        Path target = file.isEmpty() ? page : page.resolveSibling(file).normalize();
        return Files.exists(target)
                && (hash < 0
                        || anchors.computeIfAbsent(target, LinksTest::anchorsOf).contains(link.substring(hash + 1)));
    }

    /** Builds anchors as GitHub does: lower case, no punctuation, hyphens for spaces, and numbered duplicates. */
    private static Set<String> anchorsOf(Path page) {
        Set<String> anchors = new HashSet<>();
        Map<String, Integer> seen = new HashMap<>();
        Matcher headings = HEADING.matcher(Pages.withoutCode(page));
        while (headings.find()) {
            String name = headings.group(1)
                    .toLowerCase(Locale.ROOT)
                    .replaceAll("[^\\p{L}\\p{N}\\-_ ]", "")
                    .replace(' ', '-');
            int before = seen.merge(name, 1, Integer::sum) - 1;
            anchors.add(before == 0 ? name : name + "-" + before);
        }
        ANCHOR.matcher(Pages.withoutCode(page)).results().forEach(found -> anchors.add(found.group(1)));
        return anchors;
    }
}
