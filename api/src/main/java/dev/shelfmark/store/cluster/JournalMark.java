package dev.shelfmark.store.cluster;

/**
 * A point in the commits of a broker's process. A failover loses the latest writes, and none before them. So a database
 * that has a mark also has every commit that the process had finished before it wrote the mark, unless the mark
 * was written after a loss that the process had not noticed yet.
 *
 * @param process the process, named as in its {@link BrokerRegistration}
 * @param number rises with each mark of this process, from 1
 * @param server the server that the process was working with. A standby has a copy of the mark, so after a failover the
 *     database itself shows that it has come from another server
 */
public record JournalMark(String process, long number, DatabaseServer server) {

    /** No process has written a mark. */
    public static final JournalMark NONE = new JournalMark("", 0, DatabaseServer.UNKNOWN);

    /** Returns the number if that process wrote this mark, else 0. */
    public long numberOf(String writer) {
        return process.equals(writer) ? number : 0;
    }
}
