package dev.shelfmark.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.rules.WriteOutcome;
import dev.shelfmark.store.StoreException;
import java.util.concurrent.CompletionException;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The plugin goes on writing after a refusal, but waits after an outage, so it must never confuse the two. */
final class KafkaExceptionsTest {

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRefusalIsRecognisedEvenInsideAnotherException(boolean segmentIsMissing) {
        RemoteStorageException refusal = KafkaExceptions.refused(new WriteOutcome.Refused(segmentIsMissing, "why"));

        assertThat(refusal instanceof RemoteResourceNotFoundException).isEqualTo(segmentIsMissing);
        assertThat(KafkaExceptions.isRefusal(new CompletionException(refusal))).isTrue();
    }

    @Test
    void anOutageIsNoRefusal() {
        Exception outage = new RemoteStorageException("failed", new StoreException.Unavailable("down", null));

        assertThat(KafkaExceptions.isRefusal(outage)).isFalse();
    }
}
