package dev.shelfmark.soak.differential;

import dev.shelfmark.compat.broker.KafkaDistribution;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * The settings of a topic that a history changes.
 *
 * @param tiered {@code remote.storage.enable}; turning it off deletes the remote segments
 * @param copyDisabled {@code remote.log.copy.disable}
 * @param copyDelayed whether segments are uploaded only when local retention is about to remove them; ignored before Kafka 4.4
 * @param retention the limits of the whole log
 * @param local the limits of the brokers' disks, which apply only while segments are copied
 */
record Settings(boolean tiered, boolean copyDisabled, boolean copyDelayed, Limits retention, Limits local) {

    private static final String SAME_AS_RETENTION = "-2";
    private static final String SAME_AS_LOCAL_RETENTION = "-1";

    /**
     * Limits by time and by size. Records are written with timestamps that are whole days old, and the limit is half a day
     * more than {@code days}, so the duration of a run has no influence on which records expire.
     */
    record Limits(int days, int bytes) {
        static final int UNLIMITED = Integer.MAX_VALUE;
        static final Limits NONE = new Limits(UNLIMITED, UNLIMITED);

        long millis() {
            return Duration.ofDays(days).plusHours(12).toMillis();
        }

        @Override
        public String toString() {
            return (days == UNLIMITED ? "any age" : days + " days") + " and "
                    + (bytes == UNLIMITED ? "any size" : bytes + " bytes");
        }
    }

    /** Returns the settings of a new topic, which is tiered without delay and keeps every record. */
    static Settings keepingLocally(Limits local) {
        return new Settings(true, false, false, Limits.NONE, local);
    }

    Settings withTiered(boolean changed) {
        return new Settings(changed, copyDisabled, copyDelayed, retention, local);
    }

    Settings withCopyDisabled(boolean changed) {
        return new Settings(tiered, changed, copyDelayed, retention, local);
    }

    Settings withCopyDelayed(boolean changed) {
        return new Settings(tiered, copyDisabled, changed, retention, local);
    }

    Settings withRetention(Limits changed) {
        return new Settings(tiered, copyDisabled, copyDelayed, changed, local);
    }

    Settings withLocal(Limits changed) {
        return new Settings(tiered, copyDisabled, copyDelayed, retention, changed);
    }

    boolean copies() {
        return tiered && !copyDisabled;
    }

    /** Returns Kafka's settings. Kafka refuses a local limit above the overall one, or while copying is disabled. */
    Map<String, String> config(KafkaDistribution kafka) {
        Map<String, String> config = new HashMap<>(Map.of(
                "remote.storage.enable",
                Boolean.toString(tiered),
                "remote.log.delete.on.disable",
                "true",
                "remote.log.copy.disable",
                Boolean.toString(copyDisabled),
                "retention.ms",
                Long.toString(retention.days() == Limits.UNLIMITED ? -1 : retention.millis()),
                "retention.bytes",
                Integer.toString(retention.bytes() == Limits.UNLIMITED ? -1 : retention.bytes()),
                "local.retention.ms",
                copies() && local.days() < retention.days() ? Long.toString(local.millis()) : SAME_AS_RETENTION,
                "local.retention.bytes",
                copies() && local.bytes() < retention.bytes() ? Integer.toString(local.bytes()) : SAME_AS_RETENTION));
        if (!kafka.isBefore("4.4")) {
            config.put("remote.copy.lag.ms", copyDelayed ? SAME_AS_LOCAL_RETENTION : "0");
            config.put("remote.copy.lag.bytes", SAME_AS_LOCAL_RETENTION);
        }
        return config;
    }

    @Override
    public String toString() {
        return "tiering " + (tiered ? "on" : "off") + (copyDisabled ? ", copying disabled" : "")
                + (copyDelayed ? ", copying delayed" : "") + ", keep " + retention + ", locally " + local;
    }
}
