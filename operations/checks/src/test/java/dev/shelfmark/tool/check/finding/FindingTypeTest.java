package dev.shelfmark.tool.check.finding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.support.cluster.ClusterIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** {@code docs/reference/findings.md} has the table of kinds; {@code -Dshelfmark.docs=write} brings it up to date. */
final class FindingTypeTest {

    private static final Path PAGE = Path.of("../..", "docs", "reference", "findings.md");
    private static final String BEGIN = "<!-- kinds: generated -->\n";

    /** An alert leads to the row without the detail that {@code check} would print, so some rows need to say more. */
    private static final Map<FindingType, String> FIRST = Map.of(
            FindingType.STALLED_DELETION,
            "With Kafka's own manager, first set `retention.bytes=-1` and watch the brokers' disks, because Kafka would"
                    + " [delete too much](../design/kafka-retention-bug.md).",
            FindingType.OVERDUE_RETENTION,
            "Run 'shelfmark explain' on the topic. If a timestamp in the future holds retention back, it names the"
                    + " record, and the offset for `kafka-delete-records.sh`.",
            FindingType.NOT_EXAMINED,
            "Run 'shelfmark check', which says what it lacks, such as [an ACL](../guides/acls.md) or"
                    + " [a broker's answer](#during-an-outage).");

    private static final Map<FindingType, String> LAST = Map.of(
            FindingType.SAFEGUARD_OFF,
            "After a disk has failed, this finding and a stalled upload stay until the broker restarts.",
            FindingType.DAMAGED_SEGMENT,
            "After restoring an object, move the partition's leader, because the storage plugin may have cached the"
                    + " damaged bytes.",
            FindingType.UNREADABLE_TOPIC,
            "If the records seem corrupt, look for a damaged object with [`check --read-data`](../guides/reading.md)."
                    + " If the log has no error, see [`READ_TIMEOUT`](#read_timeout).",
            FindingType.STALLED_UPLOAD,
            "If you disabled copying during an upload, the alert stays until you move the partition's leader.");

    @Test
    void everyLossAndEveryErrorFiresOneAlert() throws IOException {
        AlertRules rules = AlertRules.read();

        assertThat(FindingCause.values())
                .filteredOn(cause -> cause.severity() != FindingCause.Severity.WARNING)
                .allSatisfy(cause -> assertThat(rules.firedBy(cause)).hasSize(1));
    }

    @Test
    void abandonedSegmentsAdviseTheFollowersRestartWithEitherManager() {
        assertThat(Advice.values())
                .allSatisfy(advice -> assertThat(advice.nextStep(FindingType.OUTSIDE_LOG))
                        .contains("restart the brokers of the partition's followers"));
    }

    @Test
    void documentedKindsMatchTheCode() throws IOException {
        StringBuilder table = new StringBuilder(
                "| kind | severity | alert | what it means | what to do | command |\n|---|---|---|---|---|---|\n");
        AlertRules rules = AlertRules.read();
        for (FindingType kind : FindingType.values()) {
            String commands = kind.causes().stream()
                    .map(FindingCause::command)
                    .filter(command -> !command.isEmpty())
                    .distinct()
                    .map(command -> "`" + command + "`")
                    .collect(Collectors.joining(", "));
            String severities = kind.causes().stream()
                    .map(FindingCause::severity)
                    .distinct()
                    .sorted()
                    .map(severity -> severity.name().toLowerCase(Locale.ROOT))
                    .collect(Collectors.joining(", "));
            String alerts = kind.causes().stream()
                    .sorted(Comparator.comparing(FindingCause::severity))
                    .flatMap(cause -> rules.firedBy(cause).stream())
                    .distinct()
                    .collect(Collectors.joining(", "));
            String advice = (FIRST.getOrDefault(kind, "") + " " + withLinks(kind.advice()) + " "
                            + LAST.getOrDefault(kind, ""))
                    .strip();
            table.append("| `%s`<a id=\"%s\"></a> | %s | %s | %s | %s | %s |\n"
                    .formatted(
                            kind,
                            kind.name().toLowerCase(Locale.ROOT),
                            severities,
                            alerts,
                            kind.meaning(),
                            advice,
                            commands));
        }
        String page = Files.readString(PAGE);
        String expected = page.substring(0, page.indexOf(BEGIN))
                + BEGIN
                + table
                + page.substring(page.indexOf("<!-- end of kinds"));
        if ("write".equals(System.getProperty("shelfmark.docs"))) {
            Files.writeString(PAGE, expected);
        }
        assertThat(Files.readString(PAGE)).isEqualTo(expected);
    }

    private static String withLinks(String text) {
        return text.replace(
                        ClusterIdentity.CHECK_FIRST,
                        "[check that your configuration file does not mix two clusters](../guides/clones.md#check-that-a-configuration-file-belongs-together)")
                .replaceAll("docs/(\\w+/([\\w-]+\\.md)(#[\\w-]+)?)", "[$2](../$1)");
    }
}
