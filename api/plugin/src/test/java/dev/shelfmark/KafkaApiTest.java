package dev.shelfmark;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteMetadata;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteState;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Notices the changes in Kafka's API that still compile: a new field, a new state, or a new default method. */
final class KafkaApiTest {

    private static final String OF_EVERY_EVENT = "int brokerId, long eventTimestampMs, ";

    static Stream<Arguments> storedFields() {
        return Stream.of(
                Arguments.of(
                        RemoteLogSegmentMetadata.class,
                        OF_EVERY_EVENT + "RemoteLogSegmentId remoteLogSegmentId, long startOffset, long endOffset,"
                                + " long maxTimestampMs, NavigableMap segmentLeaderEpochs, int segmentSizeInBytes,"
                                + " Optional customMetadata, RemoteLogSegmentState state, boolean txnIdxEmpty"),
                Arguments.of(
                        RemoteLogSegmentMetadataUpdate.class,
                        OF_EVERY_EVENT
                                + "RemoteLogSegmentId remoteLogSegmentId, Optional customMetadata, RemoteLogSegmentState state"),
                Arguments.of(
                        RemotePartitionDeleteMetadata.class,
                        OF_EVERY_EVENT + "TopicIdPartition topicIdPartition, RemotePartitionDeleteState state"),
                Arguments.of(RemoteLogSegmentId.class, "TopicIdPartition topicIdPartition, Uuid id"),
                Arguments.of(RemoteLogSegmentMetadata.CustomMetadata.class, "byte[] value"));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("storedFields")
    void theCatalogueStoresEveryField(Class<?> type, String stored) {
        Stream<String> fields = Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass)
                .flatMap(level -> Stream.of(level.getDeclaredFields()))
                .filter(field -> !Modifier.isStatic(field.getModifiers()))
                .map(field -> field.getType().getSimpleName() + " " + field.getName());

        assertThat(fields)
                .as(
                        "Kafka has changed the fields of %s, and the catalogue would silently drop a new one. Convert it in"
                                + " KafkaMapping, store it as CONTRIBUTING.md describes under 'Add a stored column', and"
                                + " only then add it to this test",
                        type.getSimpleName())
                .containsExactlyInAnyOrder(stored.split(", ", -1));
    }

    @Test
    void theCatalogueKnowsEveryState() {
        assertThat(Stream.<Enum<?>>concat(
                                Stream.of(RemoteLogSegmentState.values()),
                                Stream.of(RemotePartitionDeleteState.values()))
                        .map(Enum::name))
                .as("Kafka has changed its states. Teach them to KafkaMapping, SegmentLifecycle and the stores")
                .containsExactly(
                        "COPY_SEGMENT_STARTED",
                        "COPY_SEGMENT_FINISHED",
                        "DELETE_SEGMENT_STARTED",
                        "DELETE_SEGMENT_FINISHED",
                        "DELETE_PARTITION_MARKED",
                        "DELETE_PARTITION_STARTED",
                        "DELETE_PARTITION_FINISHED");
    }

    @Test
    void thePluginInheritsNoDefaultMethod() {
        assertThat(Stream.of(CatalogueRemoteLogMetadataManager.class.getMethods())
                        .filter(Method::isDefault))
                .as(
                        "Kafka has added a default method to %s, whose answer knows nothing of the catalogue or its"
                                + " guards. Override it in CatalogueRemoteLogMetadataManager, and pass it through BrokerCalls",
                        RemoteLogMetadataManager.class.getSimpleName())
                .isEmpty();
    }
}
