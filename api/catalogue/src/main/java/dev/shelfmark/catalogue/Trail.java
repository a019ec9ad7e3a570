package dev.shelfmark.catalogue;

import dev.shelfmark.catalogue.index.PartitionIndex;
import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.StateChangeReason;
import dev.shelfmark.store.TextualId;
import java.util.LongSummaryStatistics;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the plugin's decisions at the level DEBUG. docs/guides/troubleshooting.md explains the lines. */
public final class Trail {

    private static final Logger LOG = LoggerFactory.getLogger("dev.shelfmark.trail");

    private Trail() {}

    /** Creates the logger, because kafka-configs.sh can only change the level of a logger that exists. */
    public static void begin(int brokerId) {
        LOG.debug("The trail of broker {} begins", brokerId);
    }

    /** Whether the trail is switched on. Callers ask before they build a message. */
    public static boolean isOn() {
        return LOG.isDebugEnabled();
    }

    /** Logs a decision. The topic's name may come from the database, so we mask what Kafka would not allow in it. */
    public static void log(String topic, int partition, String decision) {
        LOG.debug("{}-{}: {}", topic.replaceAll("[^\\w.-]", "?"), partition, decision);
    }

    /** Logs each change of a segment in an update that the store has committed. */
    public static void committed(PartitionKey key, PartitionUpdate update) {
        if (!isOn() || !update.changesSomething()) {
            return;
        }
        String topic = update.summary().topicName();
        if (DeletionMark.isOn(update.summary()) && !DeletionMark.isOn(update.base())) {
            String why = because(StateChangeReason.TOPIC_DELETION);
            log(topic, key.partition(), "committed all segments as DELETE_SEGMENT_STARTED" + why);
        }
        for (StateChange any : update.commit().orElseThrow().changes()) {
            if (any instanceof StateChange.OfSegment change) {
                SegmentRecord segment = Objects.requireNonNull(update.current(change.segmentId()));
                String what = "committed offsets " + segment.startOffset() + " to " + segment.endOffset() + " (segment "
                        + TextualId.of(segment.segmentId()) + ") as " + change.to();
                log(topic, key.partition(), what + because(change.reason()));
            }
        }
    }

    private static String because(@Nullable StateChangeReason reason) {
        if (reason == null) {
            return "";
        }
        return switch (reason) {
            case EXPIRATION -> ", because Kafka has expired the segment";
            case TOPIC_DELETION -> ", because the topic was deleted or its tiering was turned off";
            case WRITTEN_AGAIN -> ", because the database had lost this change";
        };
    }

    static void loaded(PartitionKey key, PartitionIndex index, String reason) {
        if (isOn()) {
            LongSummaryStatistics offsets = new LongSummaryStatistics();
            index.list(SegmentRecord::startOffset).forEachRemaining(offsets::accept);
            index.list(SegmentRecord::endOffset).forEachRemaining(offsets::accept);
            String what = index.size() == 0 ? "no segments" : span(offsets.getMin(), offsets.getMax(), index.size());
            // The catalogue learns a topic's name with the first upload.
            String name = index.summary().topicName();
            String topic = name.isEmpty() ? TextualId.of(key.topicId()) : name;
            log(topic, key.partition(), "loaded " + what + " from the database, because " + reason);
        }
    }

    /** Describes some segments, for example as "offsets 0 to 199 (2 segments)". */
    public static String span(long firstOffset, long lastOffset, int segments) {
        return "offsets " + firstOffset + " to " + lastOffset + " (" + segments
                + (segments == 1 ? " segment)" : " segments)");
    }
}
