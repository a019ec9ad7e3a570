package dev.shelfmark.compat.versions;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitAccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.KafkaDistribution;
import java.io.IOException;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteMetadata;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteState;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Notices changes in Kafka's API, including those that still compile: a new field, a new state, or a new default method.
 * It looks at the jars that the tests' brokers run, and not at the classes that we compile against.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class KafkaApiTest {
    private static final String OF_EVERY_EVENT = "int brokerId, long eventTimestampMs, ";

    private final KafkaDistribution kafka = KafkaDistribution.locate();
    private final URLClassLoader loader = kafka.classLoader(SupportedVersionsTest.pluginAndTour());

    @AfterAll
    void closeTheJars() throws IOException {
        loader.close();
    }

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
    void addsNoField(Class<?> type, String stored) {
        Stream<String> fields = withSuperclasses(underTest(type))
                .flatMap(level -> Stream.of(level.getDeclaredFields()))
                .filter(field -> !Modifier.isStatic(field.getModifiers()))
                .map(field -> field.getType().getSimpleName() + " " + field.getName());

        assertThat(fields.filter(field -> !List.of(stored.split(", ", -1)).contains(field)))
                .as(
                        "%s has a field that the catalogue would silently drop. Convert it in KafkaMapping, store it as"
                                + " CONTRIBUTING.md describes under 'Add a stored column', and only then add it to this test",
                        type.getSimpleName())
                .isEmpty();
    }

    @Test
    void addsNoDefaultMethod() {
        assertThat(methodsOfThePlugin().filter(Method::isDefault))
                .as(
                        "Kafka has added a default method to %s, whose answer knows nothing of the catalogue or its"
                                + " guards. Override it in CatalogueRemoteLogMetadataManager, and pass it through BrokerCalls",
                        RemoteLogMetadataManager.class.getSimpleName())
                .isEmpty();
    }

    @Test
    void keepsTheStates() throws ReflectiveOperationException {
        for (Class<?> states : List.of(RemoteLogSegmentState.class, RemotePartitionDeleteState.class)) {
            assertThat(statesAndTransitions(underTest(states)))
                    .as("Kafka has changed %s. Teach that to KafkaMapping, SegmentLifecycle and the stores", states)
                    .containsExactlyInAnyOrderElementsOf(known(states));
        }
    }

    private static List<String> known(Class<?> states) {
        return states == RemoteLogSegmentState.class
                ? List.of(
                        "COPY_SEGMENT_STARTED to [COPY_SEGMENT_FINISHED, DELETE_SEGMENT_STARTED]",
                        "COPY_SEGMENT_FINISHED to [DELETE_SEGMENT_STARTED]",
                        "DELETE_SEGMENT_STARTED to [DELETE_SEGMENT_FINISHED]",
                        "DELETE_SEGMENT_FINISHED to []")
                : List.of(
                        "DELETE_PARTITION_MARKED to [DELETE_PARTITION_STARTED]",
                        "DELETE_PARTITION_STARTED to [DELETE_PARTITION_FINISHED]",
                        "DELETE_PARTITION_FINISHED to []");
    }

    private static List<String> statesAndTransitions(Class<?> states) throws ReflectiveOperationException {
        Method isValid = states.getMethod("isValidTransition", states, states);
        List<String> found = new ArrayList<>();
        for (Object from : states.getEnumConstants()) {
            Set<String> targets = new TreeSet<>();
            for (Object to : states.getEnumConstants()) {
                if (!to.equals(from) && isValid.invoke(null, from, to).equals(true)) {
                    targets.add(((Enum<?>) to).name());
                }
            }
            found.add(((Enum<?>) from).name() + " to " + targets);
        }
        return found;
    }

    /** The JVM links a method only when it is first called, so a missing one might show only in an emergency. */
    @Test
    @Tag("integration")
    void keepsWhatWeUse() throws Exception {
        JavaClasses plugin = new ClassFileImporter().importUrls(jarsOfThePlugin());
        List<AccessTarget> used = plugin.stream()
                .flatMap(type -> type.getAccessesFromSelf().stream())
                .<AccessTarget>map(JavaAccess::getTarget)
                .filter(target -> target.getOwner().getName().startsWith("org.apache.kafka."))
                .toList();

        assertThat(used).extracting(AccessTarget::getName).contains("segmentLeaderEpochs", "define");
        assertThat(used.stream()
                        .filter(target -> !exists(target))
                        .map(AccessTarget::getFullName)
                        .filter(name -> !isKnownToBeMissing(name))
                        .distinct())
                .as("what the plugin uses, but this Kafka lacks")
                .isEmpty();
        assertThat(methodsOfThePlugin().filter(method -> Modifier.isAbstract(method.getModifiers())))
                .as("the methods of Kafka's interface that the plugin lacks")
                .isEmpty();
        assertThat(SupportedVersionsTest.tour(loader))
                .as("the plugin gives other answers with the classes of this Kafka")
                .isEqualTo(SupportedVersionsTest.expectedTour(!kafka.isBefore("4.0")));
    }

    private static List<URL> jarsOfThePlugin() throws IOException {
        Path directory = Checkout.built("jdbc-store", "shelfmark-jdbc-");
        List<URL> jars = new ArrayList<>();
        for (String name : FileTrees.names(directory)) {
            if (name.startsWith("shelfmark-")) {
                jars.add(directory.resolve(name).toUri().toURL());
            }
        }
        return jars;
    }

    /** The plugin does without the flag of the transaction index and isReady before 4.0, and without metrics before 4.1. */
    private boolean isKnownToBeMissing(String member) {
        return (kafka.isBefore("4.0")
                        && member.matches(".*(isTxnIdxEmpty|WithTxnIndex|isReady|Metadata.<init>.*boolean).*"))
                || (kafka.isBefore("4.1") && member.contains(".PluginMetrics."));
    }

    private boolean exists(AccessTarget target) {
        try {
            Class<?> owner = loader.loadClass(target.getOwner().getName());
            return Stream.concat(
                            Stream.of(owner.getMethods(), owner.getFields(), owner.getConstructors()),
                            withSuperclasses(owner).map(Class::getDeclaredMethods))
                    .<Member>flatMap(Stream::of)
                    .filter(member ->
                            Modifier.isPublic(member.getModifiers()) || Modifier.isProtected(member.getModifiers()))
                    .anyMatch(member -> signature(member).equals(signature(target)));
        } catch (ClassNotFoundException missing) {
            return false;
        }
    }

    private static String signature(AccessTarget target) {
        if (target instanceof CodeUnitAccessTarget code) {
            return code.getRawReturnType().getName() + " " + code.getName()
                    + code.getRawParameterTypes().stream()
                            .map(JavaClass::getName)
                            .toList();
        }
        return ((AccessTarget.FieldAccessTarget) target).getRawType().getName() + " " + target.getName();
    }

    private static String signature(Member member) {
        if (member instanceof Field field) {
            return field.getType().getName() + " " + field.getName();
        }
        String name = member instanceof Method method
                ? method.getReturnType().getName() + " " + method.getName()
                : "void <init>";
        return name
                + Stream.of(((Executable) member).getParameterTypes())
                        .map(Class::getName)
                        .toList();
    }

    private Stream<Method> methodsOfThePlugin() {
        return Stream.of(underTest(CatalogueRemoteLogMetadataManager.class).getMethods());
    }

    private Class<?> underTest(Class<?> compiled) {
        try {
            return loader.loadClass(compiled.getName());
        } catch (ClassNotFoundException e) {
            throw new AssertionError("this Kafka has no " + compiled.getName(), e);
        }
    }

    private static Stream<Class<?>> withSuperclasses(Class<?> type) {
        return Stream.iterate(type, Objects::nonNull, Class::getSuperclass);
    }
}
