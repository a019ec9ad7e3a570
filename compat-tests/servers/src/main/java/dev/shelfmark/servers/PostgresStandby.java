package dev.shelfmark.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;

/**
 * An asynchronous streaming standby of a local server. A failover is {@link #stopReplication}, {@link #replacePrimary}
 * and {@link #promote}, and can be repeated. The standby takes over the primary's address, as behind a virtual IP.
 */
public final class PostgresStandby implements AutoCloseable {

    private final LocalPostgres primary;
    private final LocalPostgres standby = LocalPostgres.startTemporary();

    /** Starts a standby. Restarts the primary to copy it, because {@code pg_basebackup} may not be installed. */
    public PostgresStandby(LocalPostgres primary) {
        this.primary = primary;
        primary.execute("postgres", "alter system set wal_keep_size = '64MB'");
        primary.stop();
        standby.stop();
        standby.copyDataFrom(primary);
        primary.start();
        startAsStandby(
                standby,
                "host=%s port=%s user=postgres password=%s"
                        .formatted(primary.host(), primary.port(), primary.password()));
    }

    /** Returns the position of the primary's write-ahead log. */
    public String primaryPosition() {
        return primary.query("postgres", "select pg_current_wal_flush_lsn()").get(0);
    }

    /** Whether the standby has replayed the write-ahead log up to a position. */
    public boolean hasReplayed(String position) {
        return primary.number(
                        "postgres", "select count(*) from pg_stat_replication where replay_lsn >= '" + position + "'")
                > 0;
    }

    /** Stops the standby. The failover loses whatever the primary commits from now on. */
    public void stopReplication() {
        standby.stop();
    }

    /** Crashes the primary and starts the standby at its address, still read-only. */
    public void replacePrimary() {
        primary.crash();
        primary.copyDataFrom(standby);
        startAsStandby(primary, "");
    }

    /** Promotes the server at the primary's address, and starts a standby that follows its new timeline. */
    public void promote() {
        primary.promote();
        standby.start();
    }

    /** Crashes the primary and promotes the standby at its own address. Returns the standby. Cannot be repeated. */
    public LocalPostgres promoteAtOwnAddress() {
        primary.crash();
        standby.start();
        standby.promote();
        return standby;
    }

    private static void startAsStandby(LocalPostgres server, String upstream) {
        try {
            Files.writeString(server.data().resolve("standby.signal"), "");
            Files.writeString(
                    server.data().resolve("postgresql.auto.conf"),
                    "primary_conninfo = '" + upstream + "'\n",
                    StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot configure the standby in " + server.data(), e);
        }
        server.start();
    }

    /** Stops the standby and removes its data. Leaves the primary running. */
    @Override
    public void close() {
        standby.close();
    }
}
