package dev.shelfmark.tool.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.tool.migrate.setup.BrokerInstructions;
import dev.shelfmark.tool.migrate.setup.KafkaResource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.yaml.snakeyaml.Yaml;

/** What the shipped {@code kafka.yaml} would do to different clusters. */
final class KafkaPatchTest {

    private static final Path PATCH = Path.of("../kubernetes/kafka.yaml");

    private static JsonNode yaml(String text) {
        Object parsed = new Yaml().load(text);
        return new ObjectMapper().valueToTree(parsed);
    }

    private static KafkaResource resource(String kafka, JsonNode poolSpec) {
        return new KafkaResource(
                yaml("{metadata: {name: my-cluster}, spec: {kafka: " + kafka + "}}"),
                List.of(yaml("{metadata: {name: pool-a}, spec: " + poolSpec + "}")));
    }

    private static List<Obstacle> obstacles(String kafka, String poolSpec) {
        return new KafkaPatch(PATCH, resource(kafka, yaml(poolSpec))).obstacles();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {template: {pod: {volumes: [{name: s3}]}}} | {roles: [broker]} | remove the volume s3
            {template: {kafkaContainer: {volumeMounts: [{name: s3}]}}} | {roles: [broker]} | volumeMounts s3
            {config: {config.providers: "env, shelfmark"}} | {roles: [broker]} | remove the config provider env from
            {} | {roles: [broker], template: {pod: {affinity: {}}}} | pool-a would have no volume for /mnt/shelfmark-plugins
            {} | {roles: [controller, broker], template: {kafkaContainer: {}}} | pool-a would have no volume for /mnt/
            {} | {roles: [controller], template: {pod: {affinity: {}}}} | pool-a would mount shelfmark-broker, shelfmark-plugins
            """)
    void whatANodeWouldLackIsAnError(String kafka, String pool, String problem) {
        assertThat(obstacles(kafka, pool)).singleElement().satisfies(obstacle -> {
            assertThat(obstacle.blocks()).isTrue();
            assertThat(obstacle.problem()).contains(problem);
        });
    }

    @Test
    void whatThePatchLeavesAloneIsNoObstacle() throws IOException {
        assertThat(obstacles(
                        "{template: {pod: {affinity: {}}, kafkaContainer: {env: [{name: AWS_REGION}]}}}",
                        "{roles: [broker], template: {podSet: {}}}"))
                .isEmpty();
        JsonNode template = yaml(Files.readString(PATCH)).at("/spec/kafka/template");
        assertThat(obstacles("{}", "{roles: [broker], template: " + template + "}"))
                .isEmpty();
    }

    @Test
    void controllersGetThePasswordUnlessTheirPoolIsPatched() throws IOException {
        assertThat(obstacles("{}", "{roles: [controller]}"))
                .extracting(Obstacle::severity)
                .containsExactly(Obstacle.Severity.WARNING);

        JsonNode template =
                yaml(Files.readString(PATCH.resolveSibling("controllers.yaml"))).at("/spec/template");
        assertThat(obstacles("{}", "{roles: [controller], template: " + template + "}"))
                .isEmpty();
    }

    @Test
    void revertYamlRemovesThePluginsSettingsAndKeepsTheOthers() {
        KafkaResource plain = resource("{config: {rlmm.config.remote.log.metadata.x: 1}}", yaml("{}"));
        JsonNode patched = new ObjectMapper().valueToTree(new KafkaPatch(PATCH, plain).settings());

        assertThat(new KafkaPatch(
                                PATCH.resolveSibling("revert.yaml"), resource("{config: " + patched + "}", yaml("{}")))
                        .settings())
                .containsOnlyKeys(
                        "rlmm.config.remote.log.metadata.x",
                        BrokerInstructions.TIERING,
                        "config.providers",
                        "config.providers.shelfmark.class");
    }

    @Test
    void aBrokenFileIsNamedWithoutItsContent(@TempDir Path directory) throws IOException {
        KafkaResource resource = resource("{}", yaml("{}"));
        Path file = Files.writeString(directory.resolve("kafka.yaml"), "spec:\n  password: hunter2: x\n");
        assertThatThrownBy(() -> new KafkaPatch(file, resource))
                .hasMessage("the file " + file + " is not a single, valid YAML document (line 2)")
                .hasNoCause();

        for (String other : List.of("", "node.id=1")) {
            Files.writeString(file, other);
            assertThatThrownBy(() -> new KafkaPatch(file, resource)).hasMessageContaining("has no spec.kafka");
        }
    }
}
