package dev.shelfmark.audit.status;

/** What ends each {@link Problem}. The steps are in lower case and have no full stop. */
public final class NextSteps {

    public static final String AFTER_REFUSAL =
            "do not restart brokers. Unless a repair is already running, make sure that this is the right database,"
                    + " and then run 'shelfmark repair' with the brokers and the bucket (docs/guides/recovery.md)";

    static final String FOR_OTHER_PROCESS = "give that process its own database";

    static final String FOR_LIKELY_OTHER_PROCESS = FOR_OTHER_PROCESS
            + ". Only if Kafka lists it as a broker of this cluster, follow docs/guides/recovery.md instead";

    static final String FOR_UNREGISTERED_CLUSTER =
            "if the cluster has used Shelfmark before, do not restart brokers, and follow docs/guides/recovery.md."
                    + " Otherwise, run 'shelfmark migrate', or 'shelfmark init' for a new cluster";

    static final String FOR_READ_ONLY_DATABASE =
            "if the database's disk is full, make room, and let the database accept changes again. If another server has"
                    + " taken over, point the brokers and this command at that server";

    public static final String FOR_FOREIGN_BROKER =
            "if another cluster has the same id, for example a clone made from snapshots, stop it"
                    + " now, because it will delete this cluster's objects. That cluster needs its own"
                    + " catalogue, and its own bucket or prefix. If you removed a broker without shutting it"
                    + " down cleanly, run 'shelfmark state forget-broker'";

    public static final String FOR_BROKER =
            "if the broker reports a reason, fix that first. Otherwise, search its log for"
                    + " 'catalogue' and 'store' to see whether it can reach the database. Start the broker if"
                    + " it is down, or restart it with the plugin if it runs Kafka's own manager. A process"
                    + " that was refused is still reported for up to five minutes after it stops";

    public static final String FOR_UNFINISHED_ROLLBACK =
            "if 'shelfmark rollback' is no longer running, run it again to finish the rollback, or"
                    + " run 'shelfmark migrate' to stay with the catalogue";

    /**
     * A broker cannot tell a restored backup from a failover, and after a restore the partitions without a quarantine may
     * be out of date too, so only a recovery of all of them will do. The command that pauses the cluster is left to the
     * guide, because the quarantine may be that of a second cluster with the same id.
     */
    public static final String FOR_QUARANTINE =
            "run 'shelfmark repair'. However, if the database was restored from a backup, recover the whole catalogue"
                    + " instead (docs/guides/recovery.md#pause-tiered-storage)";

    /** A backup from before {@code restore finish} brings this condition back, so the step has to cover both cases. */
    public static final String FOR_UNFINISHED_RESTORE =
            "run 'shelfmark restore finish', provided that no clients have been let in, because it overwrites their"
                    + " offsets and records with the saved ones (docs/guides/restore.md). If that command has already"
                    + " made the cluster ready once, the database has gone back in time. In that case, run"
                    + " 'shelfmark state set CLUSTER recovering --yes --note recovery', and then 'shelfmark repair'";

    private NextSteps() {}

    /**
     * Says what ends a quarantine that only a broker which is down could withdraw. We cannot ignore the quarantine at once,
     * because the broker may only be cut off. The other brokers mark it as stopped after five minutes of silence.
     */
    static String forAbsentBroker(String clusterId, int brokerId) {
        return "the quarantine of broker " + brokerId + " outlasts a repair, so start that broker, or wait until"
                + " another broker has seen it stay silent for five minutes. If it is gone for good, run"
                + " 'kafka-cluster.sh unregister --id " + brokerId + "', and then 'shelfmark state forget-broker "
                + clusterId + " " + brokerId + "'";
    }

    /** Returns a step with a capital letter and a full stop. */
    public static String asSentence(String step) {
        return step.isEmpty() ? "" : Character.toUpperCase(step.charAt(0)) + step.substring(1) + ".";
    }
}
