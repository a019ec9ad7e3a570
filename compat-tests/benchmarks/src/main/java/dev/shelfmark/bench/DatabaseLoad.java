package dev.shelfmark.bench;

import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.servers.LocalPostgres;
import java.io.IOException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/** Measures what brokers cost a PostgreSQL server, from the moment at which it is created. */
final class DatabaseLoad {

    private static final String CONNECTIONS = "select count(*) from pg_stat_activity where usename = 'broker'";

    /** A broker's statements are transactions of their own. */
    private static final String TRANSACTIONS = "select xact_commit + xact_rollback from pg_stat_database"
            + " where datname = '" + JdbcCatalogue.DATABASE + "'";

    /** These queries run in another database, so that they are not counted. */
    private static final String OBSERVER_DATABASE = "postgres";

    private final LocalPostgres server;
    private final ProcessHandle postmaster;

    /** The last known CPU time of each of the server's processes, including those that have ended. */
    private final Map<Long, Long> cpuNanos = new HashMap<>();

    private final long beginNanos = System.nanoTime();
    private final long cpuNanosAtBegin;
    private final double transactionsAtBegin;
    private double mostConnections;

    DatabaseLoad(LocalPostgres server) throws IOException {
        this.server = server;
        String pid = Files.readAllLines(server.data().resolve("postmaster.pid")).get(0);
        this.postmaster = ProcessHandle.of(Long.parseLong(pid)).orElseThrow();
        this.cpuNanosAtBegin = sampleCpuNanos();
        this.transactionsAtBegin = server.number(OBSERVER_DATABASE, TRANSACTIONS);
    }

    /** Looks at the connections and processes. Call it about once a second. */
    void sample() {
        mostConnections = Math.max(mostConnections, server.number(OBSERVER_DATABASE, CONNECTIONS));
        sampleCpuNanos();
    }

    private long sampleCpuNanos() {
        Stream.concat(Stream.of(postmaster), postmaster.children())
                .forEach(process ->
                        process.info().totalCpuDuration().ifPresent(cpu -> cpuNanos.put(process.pid(), cpu.toNanos())));
        return cpuNanos.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Adds the load up to now. PostgreSQL counts a session's transactions up to ten seconds late. */
    void addTo(Results results) {
        sample();
        double nanos = System.nanoTime() - beginNanos;
        double transactions = server.number(OBSERVER_DATABASE, TRANSACTIONS) - transactionsAtBegin;
        results.shelfmark("statements per second", transactions / (nanos / 1e9));
        results.shelfmark("connections, at most", mostConnections);
        results.shelfmark("CPU of the database, cores", (sampleCpuNanos() - cpuNanosAtBegin) / nanos);
    }
}
