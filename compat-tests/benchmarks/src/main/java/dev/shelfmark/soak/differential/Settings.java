package dev.shelfmark.soak.differential;

import java.time.Duration;
import java.util.Map;

/**
 * The settings of a topic that a history changes.
 *
 * @param tiered {@code remote.storage.enable}; turning it off deletes the remote segments
 * @param copyDisabled {@code remote.log.copy.disable}
 * @param retention the limits of the whole log
 * @param local the limits of the brokers' disks, which apply only while segments are copied
 */
record Settings(boolean tiered, boolean copyDisabled, Limits retention, Limits local) {

    private static final String SAME_AS_RETENTION = "-2";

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

    boolean copies() {
        return tiered && !copyDisabled;
    }

    /** Returns Kafka's settings. Kafka refuses a local limit above the overall one, or while copying is disabled. */
    Map<String, String> config() {
        return Map.of(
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
                copies() && local.bytes() < retention.bytes() ? Integer.toString(local.bytes()) : SAME_AS_RETENTION);
    }

    @Override
    public String toString() {
        return "tiering " + (tiered ? "on" : "off") + (copyDisabled ? ", copying disabled" : "") + ", keep " + retention
                + ", locally " + local;
    }
}
