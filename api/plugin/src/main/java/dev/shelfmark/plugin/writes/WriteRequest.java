package dev.shelfmark.plugin.writes;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.kafka.TopicCall;
import dev.shelfmark.store.StateChangeReason;
import dev.shelfmark.store.TextualId;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicIdPartition;

/**
 * An update from Kafka, which can be written to the catalogue, to Kafka's metadata topic, or to both. Writing it more
 * than once is harmless.
 *
 * @param call the name of the broker's call, for metrics
 * @param event the update in the catalogue's form
 * @param toTopic writes the same update to the topic
 */
public record WriteRequest(
        String call, TopicIdPartition partition, MetadataEvent event, TopicCall<CompletableFuture<Void>> toTopic) {

    /**
     * Whether this update is part of deleting a whole partition, in which case Kafka's metadata thread is waiting for
     * it.
     */
    public boolean deletesPartition() {
        return event instanceof MetadataEvent.MarkSegments
                || (event instanceof MetadataEvent.UpdateSegment update
                        && update.reason() == StateChangeReason.TOPIC_DELETION);
    }

    @Override
    public String toString() {
        if (event instanceof MetadataEvent.AddSegment add) {
            return "COPY_SEGMENT_STARTED of segment "
                    + TextualId.of(add.segment().segmentId()) + " of " + partition;
        }
        if (event instanceof MetadataEvent.MarkSegments mark) {
            return "DELETE_SEGMENT_STARTED of " + mark.segmentIds().size() + " segments of " + partition;
        }
        if (event instanceof MetadataEvent.UpdateSegment update) {
            return update.state() + " of segment " + TextualId.of(update.segmentId()) + " of " + partition;
        }
        if (event instanceof MetadataEvent.DeletePartition deletion) {
            return deletion.state() + " of " + partition;
        }
        return call + " of " + partition;
    }
}
