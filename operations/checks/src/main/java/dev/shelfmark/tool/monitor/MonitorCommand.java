package dev.shelfmark.tool.monitor;

import com.google.common.net.HostAndPort;
import dev.shelfmark.tool.check.snapshot.CheckOptions;
import dev.shelfmark.tool.check.snapshot.ProbeOption;
import dev.shelfmark.tool.storage.bucket.BucketOptions;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.SelectionOptions;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.failure.CommandException;
import io.prometheus.metrics.exporter.httpserver.HTTPServer;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark monitor}: runs the checks for as long as it lives, and serves their results to Prometheus. */
@Command(
        name = "monitor",
        description = {
            "Watches a cluster's tiered storage, and serves /metrics for Prometheus. For each topic, the metrics"
                    + " say whether its tiered records can be read, whether its uploads keep up, and whether"
                    + " retention deletes what it should. They also count the findings of 'check'.",
            "If no store is configured, the command follows __remote_log_metadata instead, so it also works on a"
                    + " cluster without Shelfmark.",
            "This command is read-only, and needs the same privileges as 'check'. It runs until it is stopped, and"
                    + " outlives outages of the database, the brokers and the bucket."
        },
        footer = {
            "",
            "Example: watch any cluster with tiered storage, and let other hosts scrape",
            "  shelfmark monitor --bootstrap-server broker:9092 --listen 0.0.0.0:9468"
        })
public final class MonitorCommand extends ToolCommand {

    @Option(
            names = "--listen",
            paramLabel = "HOST:PORT",
            defaultValue = "127.0.0.1:9468",
            description = "Serve /metrics at this address, without TLS or a login. The default is ${DEFAULT-VALUE}.")
    private String listen = "";

    @Option(
            names = "--interval",
            paramLabel = "DURATION",
            defaultValue = "5m",
            description = "Begin a round this often. A round reads both ends of each partition that has changed."
                    + " The default is ${DEFAULT-VALUE}.")
    private Duration interval = Duration.ZERO;

    @Option(
            names = "--full-check-interval",
            paramLabel = "DURATION",
            defaultValue = "24h",
            description = "Begin a full check, which reads every row and lists the bucket, this often. The default"
                    + " is ${DEFAULT-VALUE}.")
    private Duration fullCheckInterval = Duration.ZERO;

    @Mixin
    private final ProbeOption probe = new ProbeOption();

    @Mixin
    private final CheckOptions thresholds = new CheckOptions();

    @Mixin
    private final SelectionOptions selection = new SelectionOptions();

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Mixin
    private final BucketOptions bucket = new BucketOptions();

    @Override
    protected boolean onlyReads() {
        return true;
    }

    @Override
    protected void run() {
        try (Monitor monitor = assemble();
                HTTPServer server = serve(monitor.metrics())) {
            PrintWriter err = err();
            err.println("serving http://" + HostAndPort.fromParts(address().getHost(), server.getPort()) + "/metrics");
            err.flush();
            monitor.runUntil(context().stopped());
        }
    }

    /** Checks the options and builds the jobs, without connecting to anything. */
    Monitor assemble() {
        if (interval.isZero() || fullCheckInterval.isZero()) {
            throw CommandException.usage("--interval and --full-check-interval must be above 0");
        }
        brokers.required();
        if (selection.cluster().isAll()) {
            throw CommandException.usage("a monitor watches the cluster of its brokers, so run one for each cluster");
        }
        Log log = new Log(err(), context());
        Connections connections = new Connections(
                context(), err(), brokers, selection, namesStore() ? this::newTarget : null, topicCopyOpener());
        Rounds rounds = new Rounds(connections, thresholds, interval, log);
        FullChecks full = new FullChecks(connections, thresholds, bucket, rounds, fullCheckInterval, log);
        Probes probes = new Probes(connections, probe, rounds, thresholds.stalledAfter(), log);
        Metrics metrics =
                new Metrics(rounds, full, probes, context().clock(), context().now());
        StandingGroups groups = new StandingGroups(connections, thresholds, rounds, probes, log);
        return new Monitor(connections, rounds, full, probes, groups, metrics, log);
    }

    private HostAndPort address() {
        try {
            HostAndPort address = HostAndPort.fromString(listen).requireBracketsForIPv6();
            if (address.hasPort() && !address.getHost().isEmpty()) {
                return address;
            }
        } catch (IllegalArgumentException e) {
            throw CommandException.usage("--listen needs HOST:PORT: " + e.getMessage(), e);
        }
        throw CommandException.usage("--listen needs HOST:PORT, such as 0.0.0.0:9468, not '" + listen + "'");
    }

    private HTTPServer serve(Metrics metrics) {
        PrometheusRegistry registry = new PrometheusRegistry();
        registry.register(metrics);
        try {
            return HTTPServer.builder()
                    .hostname(address().getHost())
                    .port(address().getPort())
                    .registry(registry)
                    .buildAndStart();
        } catch (IOException e) {
            throw CommandException.usage("cannot listen at " + listen + ": " + e.getMessage(), e);
        }
    }
}
