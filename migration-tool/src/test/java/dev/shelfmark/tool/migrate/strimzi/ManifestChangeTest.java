package dev.shelfmark.tool.migrate.strimzi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.support.failure.CommandException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.yaml.snakeyaml.Yaml;

/** What the import says about an operator's file, to which the lines of the shipped {@code add-to-kafka.yaml} were added. */
final class ManifestChangeTest {

    private static final String KAFKA = """
            apiVersion: kafka.strimzi.io/v1
            kind: Kafka
            metadata: {name: my-cluster, labels: {team: data}}
            spec:
              entityOperator: {topicOperator: {}}
              kafka:
                image: kafka-with-s3:1
                listeners: [{name: plain, port: 9092}, {name: tls, port: 9093}]
                tieredStorage: {remoteStorageManager: {config: {s3.key: hunter2}}}
                config:
                  rlmm.config.remote.log.metadata.topic.num.partitions: 3
                  rlmm.config.remote.log.metadata.common.client.ssl.truststore.location: /mnt/s3/ca.p12
                  config.providers: file
                  config.providers.file.class: FileConfigProvider
                template:
                  pod: {volumes: [{name: shelfmark-s3, secret: {secretName: s3}}]}
                  kafkaContainer: {volumeMounts: [{name: shelfmark-s3, mountPath: /mnt/s3}]}
            """;

    private final Path path;
    private final JsonNode lines = yaml(Files.readString(Path.of("../distribution/kubernetes/add-to-kafka.yaml")));
    private final ObjectNode job = (ObjectNode) yaml(Files.readString(Path.of("../distribution/kubernetes/job.yaml")));
    private final ObjectNode running = (ObjectNode) yaml(KAFKA);
    private final ObjectNode edited =
            new ObjectMapper().readerForUpdating(yaml(KAFKA)).readValue(lines);
    private final List<JsonNode> otherDocuments = new ArrayList<>(List.of(job));
    private ObjectNode runningPool = pool("{roles: [broker]}");

    ManifestChangeTest(@TempDir Path directory) throws IOException {
        path = directory.resolve("file");
        running.withObject("/metadata").put("namespace", "kafka");
        edited.withObject("/spec/kafka/config").put("config.providers", "file,shelfmark");
    }

    private static JsonNode yaml(String text) {
        Object parsed = new Yaml().load(text);
        return new ObjectMapper().valueToTree(parsed);
    }

    private static ObjectNode pool(String spec) {
        return (ObjectNode) yaml("{kind: KafkaNodePool, metadata: {name: a, labels: {strimzi.io/cluster: my-cluster}},"
                + " spec: " + spec + "}");
    }

    private ManifestChange change() throws IOException {
        StringBuilder text = new StringBuilder("---\n" + edited);
        otherDocuments.forEach(document -> text.append("\n---\n").append(document));
        return changeOf(text + "\n---\n");
    }

    private ManifestChange changeOf(String text) throws IOException {
        return new ManifestChange(
                Manifests.read(Files.writeString(path, text)), new KafkaResource(running, List.of(runningPool)));
    }

    private String error() throws IOException {
        List<Obstacle> found = change().obstacles();
        assertThat(found).singleElement().matches(Obstacle::blocks);
        return found.get(0).text();
    }

    @Test
    void shelfmarksLinesAreAcceptedBeforeAndAfterTheRoll() throws IOException {
        assertThat(change().obstacles()).isEmpty();

        running.set("spec", edited.get("spec").deepCopy());
        running.withObject("/spec/kafka/config").put("rlmm.config.jdbc.user", "a mistake that the file corrects");
        assertThat(change().obstacles()).isEmpty();
    }

    @Test
    void aResourceWithoutListsOfItsOwnGetsThem() throws IOException {
        running.withObject("/spec/kafka").remove(List.of("config", "template"));
        edited.withObject("/spec/kafka").setAll((ObjectNode) lines.at("/spec/kafka"));
        runningPool = pool("{roles: [controller]}");

        assertThat(change().obstacles()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            /spec/kafka/template/kafkaContainer/volumeMounts/0 | mountPath | /mnt/3s | change spec.kafka.template.kafkaContainer.volumeMounts[shelfmark-s3].mountPath from /mnt/s3 to /mnt/3s
            /spec/kafka/template/pod/volumes/0/secret | secretName | 3s | volumes[shelfmark-s3].secret.secretName from s3 to 3s
            /spec/kafka/template/pod/volumes/0 | name | s3 | remove spec.kafka.template.pod.volumes[shelfmark-s3]; add
            /spec/kafka/listeners/1 | port | 9094 | change spec.kafka.listeners[tls].port from 9093 to 9094
            /spec/entityOperator | topicOperator | null | remove spec.entityOperator.topicOperator
            /spec/kafka | version | 4.4.0 | add spec.kafka.version
            /spec/kafka | image | kafka:2 | change spec.kafka.image from kafka-with-s3:1 to kafka:2
            /spec/kafka | metricsConfig | {type: strimziMetricsReporter} | add spec.kafka.metricsConfig
            /spec/kafka/config | config.providers | shelfmark | remove file from config.providers
            /spec/kafka/config | config.providers.file.class | Other | change spec.kafka.config[config.providers.file.class]
            /spec/kafka/config | rlmm.config.remote.log.metadata.topic.num.partitions | 4 | config[rlmm.config.remote.log.metadata.topic.num.partitions]
            /metadata | annotations | {strimzi.io/pause-reconciliation: "true"} | add metadata.annotations[strimzi.io/pause-reconciliation]
            /spec/kafka/template/pod/volumes/1/image | reference | typo | cannot test: {"name":"shelfmark-plugins","image":{"reference":"typo"}}
            /spec/kafka/template/pod/volumes/2/secret | secretName | typo | cannot test: {"name":"shelfmark-broker"
            /spec/kafka/template/kafkaContainer/volumeMounts/1 | subPath | jdbc | "subPath":"jdbc"
            /spec/kafka/template/kafkaContainer/volumeMounts/1 | mountPath | /mnt/typo | no volume for /mnt/shelfmark-plugins/jdbc/
            """)
    void anyOtherEditIsRefused(String parent, String field, String value, String shown) throws IOException {
        ((ObjectNode) edited.at(parent)).set(field, yaml(value));

        assertThat(error()).contains(shown);
    }

    @Test
    void linesThatWerePastedTwiceAreRefused() throws IOException {
        edited.withArray("/spec/kafka/template/pod/volumes").add(lines.at("/spec/kafka/template/pod/volumes/0"));

        assertThat(error()).contains("two entries for shelfmark-plugins");
    }

    @Test
    void theValuesOfSettingsAreHidden() throws IOException {
        edited.withObject("/spec/kafka/tieredStorage/remoteStorageManager/config")
                .put("s3.key", "hunter3");

        assertThat(error()).contains("remoteStorageManager.config[s3.key]").doesNotContain("hunter");
    }

    @Test
    void whatTheServerAndOtherProgramsFillInIsNoDifference() throws IOException {
        running.set("status", yaml("{clusterId: id}"));
        running.withObject("/metadata").put("generation", 7).put("resourceVersion", "12");
        running.withObject("/metadata/labels")
                .put("app.kubernetes.io/instance", "argo")
                .put("helm.sh/chart", "kafka-1.0")
                .put("strimzi.io/kept", "yes");
        edited.withObject("/metadata/labels").put("helm.sh/chart", "kafka-1.1").put("strimzi.io/kept", "yes");
        running.withObject("/metadata/annotations")
                .put("kubectl.kubernetes.io/last-applied-configuration", running.toString())
                .put("added-by", "somebody else");
        running.withObject("/spec/kafka/config").put("ratio", 1).put("day", "2026-01-01");
        edited.withObject("/spec/kafka/config").put("ratio", 1.0).put("day", "DAY");
        edited.withObject("/spec/kafka").putNull("rack");
        edited.withArray("/spec/kafka/listeners")
                .add(edited.withArray("/spec/kafka/listeners").remove(0));
        String list = "{kind: List, items: [" + edited + ", " + runningPool + ", " + job + "]}";
        assertThat(changeOf(list.replace("\"DAY\"", "2026-01-01")).obstacles()).isEmpty();

        edited.withObject("/metadata").remove("labels");
        assertThat(error()).contains("remove metadata.labels[strimzi.io/kept]");
    }

    @Test
    void theGuidesMetricsMayBeAddedButMayNotReplaceOthers() throws IOException {
        edited.withObject("/spec/kafka/metricsConfig").put("type", "jmxPrometheusExporter");
        assertThat(change().obstacles()).isEmpty();

        running.withObject("/spec/kafka/metricsConfig").put("type", "strimziMetricsReporter");
        assertThat(error()).contains("change spec.kafka.metricsConfig.type");
    }

    @Test
    void theImageMayChangeOnlyIfItBringsThePlugin() throws IOException {
        edited.withObject("/spec/kafka").put("image", "kafka-with-shelfmark:1");
        edited.withObject("/spec/kafka/config").put(BrokerInstructions.CLASS_PATH, "/opt/shelfmark/*");
        assertThat(change().isPluginInKafkaImage()).isFalse();
        assertThat(error()).contains("change spec.kafka.image");

        edited.withArray("/spec/kafka/template/pod/volumes").remove(1);
        edited.withArray("/spec/kafka/template/kafkaContainer/volumeMounts").remove(1);
        assertThat(change().isPluginInKafkaImage()).isTrue();
        assertThat(change().obstacles()).isEmpty();

        running.withObject("/spec/kafka").put("image", "kafka-with-shelfmark:1");
        assertThat(change().isPluginInKafkaImage())
                .as("if the user forgets the new image")
                .isFalse();
    }

    @Test
    void aFurtherVolumeIsShelfmarksIfTheImportHasItToo() throws IOException {
        JsonNode volume = yaml("{name: shelfmark-ca, secret: {secretName: db-ca}}");
        edited.withArray("/spec/kafka/template/pod/volumes").add(volume);
        assertThat(error()).contains("add spec.kafka.template.pod.volumes[shelfmark-ca]");

        job.withArray("/spec/template/spec/volumes").add(volume);
        assertThat(change().obstacles()).isEmpty();
    }

    @Test
    void aVolumeThatTheBrokersAlreadyHaveMustBeTestedIfThePluginReadsFromIt() throws IOException {
        edited.withObject("/spec/kafka/config").put("rlmm.config.jdbc.password.file", "/mnt/s3/password");
        job.withArray("/spec/template/spec/volumes").add(yaml("{name: other, secret: {secretName: other}}"));
        job.withArray("/spec/template/spec/containers/0/volumeMounts").add(yaml("{name: other, mountPath: /mnt/s3}"));

        assertThat(error()).contains("cannot test: {\"name\":\"shelfmark-s3\"");
    }

    @Test
    void withoutTheJobsManifestTheVolumesAreReportedAsUntested() throws IOException {
        otherDocuments.clear();

        assertThat(change().obstacles()).extracting(Obstacle::kind).containsExactly(Obstacle.Kind.NOT_TRIED);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {roles: [broker], template: {pod: {affinity: {}}}} | a would have no volume for /mnt/shelfmark-plugins
            {roles: [controller, broker], template: {kafkaContainer: {}}} | a would have no volume for /mnt/
            {roles: [controller], template: {pod: {}}} | a mount but no volume for shelfmark-plugins, shelfmark-broker
            """)
    void aPoolWithItsOwnTemplateIsCuredAsTheMessageSays(String spec, String problem) throws IOException {
        runningPool = pool(spec);
        assertThat(error()).contains(problem, "add Shelfmark's volumes to the pool's template.pod");

        ObjectNode cured = pool(spec);
        ObjectNode template = cured.withObject("/spec/template");
        template.putIfAbsent("pod", running.at("/spec/kafka/template/pod").deepCopy());
        lines.at("/spec/kafka/template/pod/volumes").forEach(template.withArray("/pod/volumes")::add);
        if (template.has("kafkaContainer")) {
            template.set("kafkaContainer", lines.at("/spec/kafka/template/kafkaContainer"));
        }
        otherDocuments.add(cured);
        assertThat(error()).contains("Apply only that pool now");

        runningPool = cured;
        assertThat(change().obstacles()).isEmpty();
    }

    @Test
    void aPoolMayNotLoseWhatItInherits() throws IOException {
        runningPool = pool("{roles: [controller]}");
        otherDocuments.add(pool("{roles: [controller], template: {kafkaContainer: {}}}"));

        assertThat(error()).contains("node pool a", "remove spec.template.kafkaContainer.volumeMounts[shelfmark-s3]");
    }

    @Test
    void aPoolMustWorkWithTheOldResourceToo() throws IOException {
        runningPool = pool("{roles: [broker], template: {kafkaContainer: {}}}");
        otherDocuments.add(pool("{roles: [broker], template: {kafkaContainer: "
                + lines.at("/spec/kafka/template/kafkaContainer") + "}}"));

        assertThat(error()).contains("no volume until the Kafka resource is applied");
    }

    @Test
    void aNewPoolIsAnotherChange() throws IOException {
        ObjectNode added = pool("{roles: [broker]}");
        added.withObject("/metadata").put("name", "b");
        otherDocuments.add(added);
        assertThat(error()).contains("add the node pool b");

        added.withObject("/metadata/labels").put("strimzi.io/cluster", "another-cluster");
        assertThat(change().obstacles()).isEmpty();
    }

    @Test
    void theFileMustDefineThisClusterOnce() {
        otherDocuments.add(running);
        assertThatThrownBy(this::change).hasMessageContaining("defines the Kafka my-cluster twice");

        otherDocuments.clear();
        edited.withObject("/metadata").put("namespace", "staging");
        assertThatThrownBy(this::change).hasMessageContaining("my-cluster in the namespace kafka");
    }

    @Test
    void aRepeatedKeyIsJudgedByItsLastValue() throws IOException {
        String file = edited + "\n---\n" + job;
        String image = "\"image\":\"kafka-with-s3:1\"";

        assertThat(changeOf(file.replace(image, "image: other," + image)).obstacles())
                .isEmpty();
        assertThat(changeOf(file.replace(image, image + ",image: other")).obstacles())
                .anyMatch(obstacle -> obstacle.blocks() && obstacle.text().contains("change spec.kafka.image"));
    }

    @Test
    void aBrokenFileIsNamedWithoutItsContent() {
        assertThatThrownBy(() -> changeOf("spec:\n  password: hunter2: x\n"))
                .hasMessage("the file " + path + " is not valid YAML (line 2)")
                .hasNoCause();
        for (String other : List.of("", "node.id=1", lines.toString())) {
            assertThatThrownBy(
                            () -> Manifests.read(Files.writeString(path, other)).apiVersion())
                    .hasMessageContaining("has no Kafka resource");
        }
    }

    @Test
    void aliasesAndTheFilesSizeAreBounded() throws IOException {
        StringBuilder doubling = new StringBuilder("a0: &a0 [x]\n");
        for (int level = 1; level <= 25; level++) {
            doubling.append("a" + level + ": &a" + level + " [*a" + (level - 1) + ", *a" + (level - 1) + "]\n");
        }
        Map<String, String> refusals = Map.of(
                "a: &a [*a]",
                "aliases",
                "a: &a {b: *a}",
                "aliases",
                "a: &a !!pairs [b: *a]",
                "not valid YAML",
                doubling.toString(),
                "500,000 values",
                "[".repeat(10_000),
                "not valid YAML",
                "\n".repeat(4 << 20),
                "3 MiB");
        refusals.forEach((text, message) -> assertThatThrownBy(() -> Manifests.read(Files.writeString(path, text)))
                .isInstanceOf(CommandException.class)
                .hasMessageContainingAll(path.toString(), message));

        assertThat(Manifests.read(Files.writeString(path, "a: &a {b: 1}\nc: {<<: *a}\nd: *a\ne: &e {<<: *e}"))
                        .documents())
                .singleElement()
                .hasToString("{\"a\":{\"b\":1},\"c\":{\"b\":1},\"d\":{\"b\":1},\"e\":{}}");
    }

    @Test
    void aByteOrderMarkIsSkipped() throws IOException {
        Files.writeString(path, "\uFEFFapiVersion: kafka.strimzi.io/v1\r\nkind: Kafka\r\n");

        assertThat(Manifests.read(path).apiVersion()).endsWith("v1");
    }

    /** On an open cluster, the first ACL of a resource shuts out everybody else. */
    @Test
    void theShippedUserHasAclsOnlyOnceTheyAreUncommented() throws IOException {
        String user = Files.readString(Path.of("../distribution/kubernetes/user.yaml"));

        assertThat(yaml(user).get("spec").has("authorization")).isFalse();
        assertThat(yaml(user.replaceAll("(?m)^  #(authorization|  )", "  $1")).at("/spec/authorization/acls"))
                .hasSize(3);
    }
}
