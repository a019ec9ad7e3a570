package dev.shelfmark.compat.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the model check itself: our rules agree with Kafka's cache, and a planted bug is found. */
final class ModelCheckTest {

    /** Both brokers are this manager, which keeps its data when it is closed. */
    private static IntFunction<RemoteLogMetadataManager> alone(RemoteLogMetadataManager manager) {
        return id -> manager;
    }

    @Test
    @Tag("integration")
    void theRulesDifferFromKafkaInExactlyTheKnownWays() {
        ModelCheck check = new ModelCheck(alone(new NaiveCatalogue()), true, false);
        for (long seed = 0; seed < 400; seed++) {
            check.check(seed);
        }
        System.out.println("Known differences met: " + check.differences());
        assertThat(check.differences()).containsOnlyKeys(KnownDifference.values());
    }

    @Test
    void sequencesAreTheSameForTheSameSeed() {
        SequenceGenerator.Features features = new SequenceGenerator.Features(true, true);
        assertThat(SequenceGenerator.sequence(7, features)).isEqualTo(SequenceGenerator.sequence(7, features));
        assertThat(SequenceGenerator.sequence(7, features)).isNotEqualTo(SequenceGenerator.sequence(8, features));
    }

    @Test
    void anErrorIsFoundAndShrunk() {
        IntFunction<RemoteLogMetadataManager> wrong = alone(new OffByOneAtAnEpochsEnd());
        assertThatThrownBy(() -> {
                    ModelCheck check = new ModelCheck(wrong, false, false);
                    for (long seed = 0; seed < 100; seed++) {
                        check.check(seed);
                    }
                })
                .isInstanceOf(AssertionError.class)
                .hasMessageMatching(
                        "(?s)seed \\d+, shrunk to:\n  0: add S.*\n  1: S.*COPY_SEGMENT_FINISHED.*\nafter step 1, lookup.*");
    }

    /** Finds no segment for an epoch's last offset. */
    private static final class OffByOneAtAnEpochsEnd extends NaiveCatalogue {
        @Override
        public Optional<RemoteLogSegmentMetadata> remoteLogSegmentMetadata(
                TopicIdPartition partition, int epoch, long offset) {
            return super.remoteLogSegmentMetadata(partition, epoch, offset)
                    .filter(segment -> Epochs.end(segment, epoch) > offset);
        }
    }

    @Test
    void shrinkingKeepsOnlyNeededOperations() {
        List<Operation> sequence = SequenceGenerator.sequence(3, new SequenceGenerator.Features(false, false));
        Operation needed = sequence.get(sequence.size() / 2);
        assertThat(ModelCheck.shrink(sequence, less -> less.contains(needed))).containsExactly(needed);
    }
}
