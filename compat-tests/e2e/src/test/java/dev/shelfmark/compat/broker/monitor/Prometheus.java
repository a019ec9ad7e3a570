package dev.shelfmark.compat.broker.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.compat.Programs;
import dev.shelfmark.servers.ChildProcess;
import dev.shelfmark.servers.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** A real Prometheus from the PATH. Minutes and hours in its alert rules are shortened to seconds. */
final class Prometheus implements AutoCloseable {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration LIMIT = Duration.ofSeconds(20);

    private final HttpClient client = HttpClient.newHttpClient();
    private final ChildProcess process;
    private final String address;

    private Prometheus(ChildProcess process, int port) {
        this.process = process;
        this.address = "http://127.0.0.1:" + port + "/api/v1/";
    }

    /** Aborts the test with a warning if Prometheus is missing. CI must have it. */
    static void abortIfMissing() {
        Programs.abortIfMissing("prometheus", "alert rules and dashboard");
    }

    /**
     * Starts Prometheus.
     *
     * @param directory holds its files
     * @param rules the alert rules
     * @param ports the local ports that it scrapes every two seconds
     */
    static Prometheus start(Path directory, Path rules, List<Integer> ports) {
        try {
            Files.writeString(
                    directory.resolve("rules.yml"),
                    shortenKafkasCounters(Files.readString(rules))
                            // Failures of writes are a write's timeout apart, which is not shortened as much.
                            .replace("[3m]", "[30s]")
                            // One second would be less than the interval of the scrapes.
                            .replace("answers_total offset 1m", "answers_total offset 10s")
                            .replaceAll("(\\[|for: |offset )([0-9]+)[mh]\\b", "$1$2s")
                            .replace("_seconds > 600", "_seconds > 10")
                            .replace(") > 600", ") > 60")
                            // A busy machine cannot lose ten commits in fifteen seconds.
                            .replace("conflicts_total[15s]) > 10", "conflicts_total[30s]) > 1"));
            Path config = Files.writeString(directory.resolve("prometheus.yml"), """
                    global: {scrape_interval: 2s, evaluation_interval: 1s}
                    rule_files: [rules.yml]
                    scrape_configs:
                      - job_name: shelfmark
                        static_configs: [{targets: %s}]
                    """.formatted(
                    ports.stream().map(port -> "'127.0.0.1:" + port + "'").toList()));
            int port = Ports.free();
            Path log = directory.resolve("prometheus.log");
            List<String> command = List.of(
                    "prometheus",
                    "--config.file=" + config,
                    "--storage.tsdb.path=" + directory.resolve("data"),
                    "--web.listen-address=127.0.0.1:" + port);
            ChildProcess process =
                    new ChildProcess("Prometheus", new ProcessBuilder(command).directory(directory.toFile()), log);
            Runtime.getRuntime().addShutdownHook(new Thread(process::kill));
            return new Prometheus(process, port);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A minute of these rules becomes three seconds, because a busy machine misses scrapes. */
    private static String shortenKafkasCounters(String rules) {
        int end = rules.indexOf("- alert: ShelfmarkTopicBehind");
        return Pattern.compile("(\\d+)m\\b")
                        .matcher(rules.substring(0, end).replace(":15s]", ":1s]"))
                        .replaceAll(minutes -> 3 * Integer.parseInt(minutes.group(1)) + "s")
                + rules.substring(end);
    }

    /** The alerts that have fired so far. */
    Set<String> fired() {
        return new TreeSet<>(
                ask("series?match[]=", "ALERTS{alertstate=\"firing\"}").findValuesAsText("alertname"));
    }

    /** An alert or a finding. The kind and the topic are empty if it has no such label, and the name is for a finding. */
    record Signal(String name, String kind, String topic) {

        @Override
        public String toString() {
            return String.join(" ", name, kind, topic).strip();
        }
    }

    /** The alerts that are firing now. */
    List<Signal> firing() {
        return signals("ALERTS{alertstate=\"firing\"}");
    }

    /** The monitor's open findings. */
    List<Signal> findings() {
        return signals("shelfmark_findings");
    }

    private List<Signal> signals(String query) {
        return query(query).findValues("metric").stream()
                .map(labels -> new Signal(
                        labels.path("alertname").asText(),
                        labels.path("kind").asText(),
                        labels.path("topic").asText()))
                .toList();
    }

    /** Fails if {@code promtool check metrics} objects to one of Shelfmark's metrics at a local port. */
    void assertConventionalNames(int port, Path directory) throws IOException, InterruptedException {
        HttpRequest scrape = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/metrics"))
                .timeout(LIMIT)
                .build();
        List<String> ours = client.send(scrape, HttpResponse.BodyHandlers.ofLines())
                .body()
                .filter(line -> line.matches("(# \\w+ )?shelfmark_.*"))
                .toList();
        assertThat(ours).isNotEmpty();
        ProcessBuilder command = new ProcessBuilder("promtool", "check", "metrics")
                .redirectInput(
                        Files.write(directory.resolve("metrics.txt"), ours).toFile());
        ChildProcess promtool = new ChildProcess("promtool", command, directory.resolve("promtool.log"));
        assertThat(promtool.awaitExit(LIMIT)).as(promtool::output).isZero();
    }

    /** Runs a query and returns one element for each series. */
    JsonNode query(String query) {
        return ask("query?query=", query).path("result");
    }

    private JsonNode ask(String what, String argument) {
        URI uri = URI.create(
                address + what.replace("[]", "%5B%5D") + URLEncoder.encode(argument, StandardCharsets.UTF_8));
        try {
            HttpResponse<String> answer = client.send(
                    HttpRequest.newBuilder(uri).timeout(LIMIT).build(), HttpResponse.BodyHandlers.ofString());
            assertThat(answer.statusCode())
                    .as("%s: %s", argument, answer.body())
                    .isEqualTo(200);
            return JSON.readTree(answer.body()).path("data");
        } catch (IOException e) {
            throw new AssertionError("Prometheus does not answer:\n" + process.output(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted", e);
        }
    }

    @Override
    public void close() {
        process.kill();
    }
}
