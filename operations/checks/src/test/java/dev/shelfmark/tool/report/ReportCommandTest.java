package dev.shelfmark.tool.report;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.servers.BuildConsole;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.interactions.Actions;
import org.openqa.selenium.logging.LogType;

/** The report as a file, and in a real browser. */
@Timeout(180)
final class ReportCommandTest {

    private static final List<String> EXTERNAL_RESOURCES = List.of("src=", "@import", "url(", "https:");
    private static final String HEALTHY = "<p class=\"well\">";

    private static final int PARTITIONS = 1_000;
    private static final int SEGMENTS = 30;

    private final Path directory;
    private final Shell shell;
    private final Path report;

    ReportCommandTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        shell = new Shell(directory);
        shell.registered();
        report = directory.resolve("report.html");
    }

    /** A thousand partitions in twenty topics, of epochs that change; one has a gap, one an upload that never ended. */
    private void fill() {
        for (int i = 0; i < PARTITIONS; i++) {
            AuditFixture ours = AuditFixture.of(shell.store(), "topic-" + i % 20, i / 20);
            List<SegmentRecord> segments = new ArrayList<>();
            TreeMap<Integer, Long> highest = new TreeMap<>();
            for (int s = 0; s < SEGMENTS; s++) {
                long start = s * 1_000L + (i == 7 && s > 20 ? 5_000 : 0);
                SegmentRecord segment = AuditFixture.segment(
                        COPY_SEGMENT_FINISHED, start, start + 999, Map.of(s / 5, start), Duration.ofDays(SEGMENTS - s));
                segments.add(stamped(segment, s + 1));
                highest.put(s / 5, start + 999);
            }
            PartitionSummary summary =
                    new PartitionSummary(SEGMENTS, ours.topic(), SEGMENTS, 999, PartitionDeletion.NONE, highest);
            ours.commit(summary, segments.toArray(SegmentRecord[]::new));
        }
        AuditFixture.of(shell.store(), "<b>odd & \"named\"</b></script>/*partitions*/", 0)
                .put(
                        AuditFixture.finished(1, 0, 99),
                        AuditFixture.segment(COPY_SEGMENT_STARTED, 100, 199, Map.of(1, 100L), Duration.ofDays(9)));
    }

    private static SegmentRecord stamped(SegmentRecord segment, long version) {
        return segment.toBuilder()
                .txnIndexEmpty(true)
                .customMetadata(null)
                .brokerId(1)
                .version(version)
                .finishedVersion(version)
                .build();
    }

    private Result write() {
        return shell.runConfigured("report --file " + report + " --rows-per-second 1000000000");
    }

    @Test
    @Tag("integration")
    void reportIsOneSelfContainedFile() throws IOException {
        fill();
        assertThat(write().exits(0).err()).contains("1,001 partitions, 2 findings");
        String html = Files.readString(report);
        assertThat(html)
                .contains("<dt>partitions</dt><dd>1,001</dd>", "<dt>segments</dt><dd>30,001</dd>", "1.8 TiB")
                .contains("<b>GAP</b>", "<b>STALLED_UPLOAD</b>", "no readable segment holds offsets 21000 to 25999")
                .contains("&lt;b&gt;odd &amp; &quot;named&quot;&lt;/b&gt;&lt;/script&gt;/*partitions*/<small")
                .doesNotContain("<b>odd", "{{")
                .doesNotContain(EXTERNAL_RESOURCES);
    }

    @Test
    void anEmptyCatalogue() throws IOException {
        write().exits(0);
        assertThat(Files.readString(report)).contains("<dt>segments</dt><dd>0</dd>", "No findings.");
    }

    /** A deleted topic that has left a segment, and a partition whose first upload never begins. */
    private void fillWithDeletedAndStalled() {
        AuditFixture.of(shell.store(), "gone", 0).put(AuditFixture.finished(1, 0, 99));
        UUID id = new UUID(7, 7);
        TopicPartition stuck = new TopicPartition("stuck", 0);
        shell.topic(id, "stuck", -1);
        shell.logEnd("stuck", 0, 900);
        shell.brokers.logs.put(
                new TopicIdPartition(KafkaMapping.uuid(id), stuck),
                new PartitionLog(
                        stuck,
                        MemoryBrokers.tiered("stuck"),
                        1,
                        0,
                        0,
                        900,
                        900,
                        OptionalLong.of(9L << 30),
                        OptionalLong.of(0)));
        new AuditFixture(shell.store(), new PartitionKey(Shell.CLUSTER, id, 0), "stuck")
                .put(AuditFixture.segment(
                        SegmentState.COPY_SEGMENT_STARTED, 0, 99, Map.of(0, 0L), Duration.ofHours(1)));
    }

    @Test
    void aDeletedTopicIsMarkedAndAStalledPartitionIsListed() throws IOException {
        fillWithDeletedAndStalled();
        assertThat(shell.runConfigured("report --bootstrap-server b:1 --file " + report)
                        .err())
                .contains("2 partitions");
        assertThat(Files.readString(report)).contains("Cluster " + Shell.CLUSTER, "STALLED_UPLOAD", "<em>deleted</em>");
        assertThat(shell.runConfigured("report --bootstrap-server b:1 --topic stuck --file " + report)
                        .exits(0)
                        .err())
                .contains("1 partition,");
    }

    @Test
    void aPausedCatalogueIsNotCalledHealthy() throws IOException {
        write();
        assertThat(Files.readString(report)).contains(HEALTHY);

        shell.registered(ClusterState.RECOVERING);
        shell.runConfigured("report", "--file", report.toString()).exits(1);
        assertThat(Files.readString(report)).contains("may lack rows").doesNotContain(HEALTHY);
    }

    @Test
    void missingOutputDirectoryIsRefused() {
        Result result = shell.runConfigured(
                        "report", "--file", directory.resolve("no/report.html").toString())
                .exits(2);
        assertThat(result.err()).contains("cannot write").hasLineCount(1);
    }

    static boolean chromiumIsThere() {
        boolean there = Browser.driver().isPresent();
        if (!there) {
            BuildConsole.warn("NOT TESTED: the report in a browser, because this machine has no chromedriver");
        }
        return there || System.getenv("CI") != null;
    }

    @Test
    @EnabledIf("chromiumIsThere")
    @Tag("integration")
    void reportRendersInABrowser() throws Exception {
        fill();
        write();
        ChromeDriver browser = Browser.start();
        try {
            browser.get(report.toUri().toString());
            assertThat(shown(browser)).isEqualTo("100 of 1001 shown, 1001 in all");
            picture(browser, "light");
            filtersByKeyboard(browser);
            movesAndShowsMore(browser);
            followsTheColourScheme(browser);

            fillWithDeletedAndStalled();
            shell.runConfigured("report --bootstrap-server b:1 --topic gone --file " + report);
            browser.navigate().refresh();
            browser.findElement(By.cssSelector("#maps li")).click();
            assertThat(browser.findElement(By.cssSelector("#maps rect")).getDomAttribute("class"))
                    .isEqualTo("deleted");
            assertThat(browser.manage().logs().get(LogType.BROWSER).getAll())
                    .as("errors, and requests that the page's policy refused")
                    .isEmpty();
        } finally {
            browser.quit();
        }
    }

    @Test
    @Tag("long-commands")
    @Timeout(600)
    @EnabledIf("chromiumIsThere")
    void aHundredThousandPartitionsInABrowser() throws Exception {
        for (int i = 0; i < 100_000; i++) {
            AuditFixture.of(shell.store(), "topic-" + i / 100, i % 100)
                    .put(AuditFixture.finished(1, 0, 99), AuditFixture.finished(1, 100, 199));
        }
        write().exits(0);
        assertThat(Files.size(report)).isLessThan(20L << 20);

        ChromeDriver browser = Browser.start();
        try {
            browser.get(report.toUri().toString());
            assertThat(shown(browser)).isEqualTo("100 of 100000 shown, 100000 in all");
            assertThat((Long) browser.executeScript("return document.getElementsByTagName('*').length"))
                    .as("elements that the browser lays out")
                    .isLessThan(20_000);

            new Actions(browser).sendKeys("/topic-999-42").perform();
            assertThat(shown(browser)).startsWith("1 of 1 shown");
        } finally {
            browser.quit();
        }
    }

    private void filtersByKeyboard(ChromeDriver browser) throws IOException {
        new Actions(browser).sendKeys("/topic-7-0").perform();
        assertThat(shown(browser)).startsWith("1 of 1 shown");
        assertThat(browser.findElements(By.cssSelector("#maps rect.gap"))).isNotEmpty();
        picture(browser, "filtered");
        new Actions(browser).sendKeys(Keys.ESCAPE).perform();
        assertThat(shown(browser)).startsWith("100 of 1001");
    }

    private static void movesAndShowsMore(ChromeDriver browser) {
        By maps = By.cssSelector("#maps li");
        browser.findElement(maps).click();
        new Actions(browser)
                .sendKeys(Keys.ARROW_DOWN, Keys.ARROW_DOWN, Keys.ARROW_UP)
                .perform();
        assertThat(browser.findElements(maps).indexOf(browser.switchTo().activeElement()))
                .isEqualTo(1);

        browser.findElement(By.id("with-findings")).click();
        assertThat(shown(browser)).startsWith("2 of 2 shown");
        browser.findElement(By.id("with-findings")).click();
        browser.findElement(By.id("more")).click();
        assertThat(browser.findElements(maps)).hasSize(200);
    }

    private void followsTheColourScheme(ChromeDriver browser) throws IOException {
        assertThat(background(browser, "light")).isNotEqualTo(background(browser, "dark"));
        picture(browser, "dark");
    }

    private static String background(ChromeDriver browser, String scheme) {
        browser.executeCdpCommand(
                "Emulation.setEmulatedMedia",
                Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
        return browser.findElement(By.tagName("body")).getCssValue("background-color");
    }

    private static String shown(ChromeDriver browser) {
        return browser.findElement(By.id("shown")).getText();
    }

    private void picture(ChromeDriver browser, String name) throws IOException {
        byte[] png = browser.getScreenshotAs(OutputType.BYTES);
        assertThat(png).hasSizeGreaterThan(20_000);
        Files.write(
                Files.createDirectories(Path.of("target", "report-pictures")).resolve(name + ".png"), png);
    }
}
