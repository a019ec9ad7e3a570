package dev.shelfmark.compat.containers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.servers.ChildProcess;
import dev.shelfmark.servers.Ports;
import io.strimzi.api.kafka.model.kafka.KafkaClusterSpec;
import io.strimzi.api.kafka.model.kafka.KafkaSpec;
import io.strimzi.api.kafka.model.user.KafkaUserSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * A real API server accepts the manifests in a namespace with the Pod Security level "restricted", and Strimzi's model has
 * every field that they use. There is no node, so no pod starts: {@link JobsTest} runs the containers.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ManifestsTest {

    /** Strimzi's classes collect unknown fields in a map. This mapper refuses them instead. */
    private static final ObjectMapper STRICT = new ObjectMapper()
            .setAnnotationIntrospector(new JacksonAnnotationIntrospector() {
                @Override
                public Boolean hasAnySetter(Annotated member) {
                    return false;
                }
            });

    private final List<ChildProcess> servers = new ArrayList<>();
    private Release release;
    private int port;

    @BeforeAll
    void startTheApiServer(@TempDir Path directory) throws IOException {
        release = Release.unpack(directory);
        Release.shell(directory, "openssl genrsa -out key 2048; echo secret,admin,1,system:masters > tokens");
        int clientPort;
        int peerPort;
        try (Ports ports = new Ports()) {
            clientPort = ports.next();
            peerPort = ports.next();
            port = ports.next();
        }
        String etcd = "http://127.0.0.1:" + clientPort;
        start(
                directory,
                "etcd --listen-client-urls=" + etcd + " --advertise-client-urls=" + etcd
                        + " --listen-peer-urls=http://127.0.0.1:" + peerPort);
        // WatchList needs a newer etcd than conda-forge's.
        ChildProcess server = start(
                directory,
                "kube-apiserver --etcd-servers=" + etcd + " --secure-port=" + port
                        + " --bind-address=127.0.0.1 --advertise-address=192.0.2.1 --cert-dir=certificates"
                        + " --token-auth-file=tokens --service-account-issuer=https://example.com"
                        + " --service-account-key-file=key --service-account-signing-key-file=key"
                        + " --service-cluster-ip-range=10.0.0.0/24 --feature-gates=WatchList=false,ImageVolume=true");
        Awaitility.await("the API server")
                .atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofSeconds(1))
                .failFast(() -> assertThat(server.alive()).as(server.output()).isTrue())
                .ignoreExceptions()
                .until(() -> run("kubectl get --raw /readyz").equals("ok"));
        run("""
                kubectl create namespace kafka
                kubectl label namespace kafka pod-security.kubernetes.io/{enforce,warn}=restricted
                kubectl create serviceaccount default
                """);
    }

    private ChildProcess start(Path directory, String command) {
        String name = command.substring(0, command.indexOf(' '));
        List<String> line = List.of("sh", "-c", "cd " + directory + " && exec " + command);
        ChildProcess server = ChildProcess.start(name, line, directory.resolve(name + ".log"), true);
        servers.add(server);
        return server;
    }

    @AfterAll
    void stopTheServers() {
        servers.forEach(ChildProcess::kill);
    }

    private String run(String script) throws IOException {
        return Release.shell(
                release.manifests(),
                "kubectl() { command kubectl --kubeconfig=/dev/null --server=https://127.0.0.1:" + port
                        + " --insecure-skip-tls-verify --token=secret --namespace=kafka --warnings-as-errors \"$@\"; }\n"
                        + script);
    }

    /** Runs the guide's commands that need neither a node nor Strimzi's operator. */
    @Test
    void theCommandsOfTheGuideCreateEveryJob() throws IOException {
        String guide = Files.readString(Checkout.root().resolve("docs/guides/deploy.md"));
        List<String> commands = guide.replace("\\\n", "")
                .lines()
                .filter(line -> line.matches("kubectl (create (secret|job)|apply -f|delete) .*"))
                .filter(line -> !line.matches(".*(user|my-cluster.*)\\.yaml.*"))
                .toList();

        String output = run("echo secret > password; echo certificate > ca.crt\n" + String.join("\n", commands));

        assertThat(output)
                .contains(
                        "secret/shelfmark-command created",
                        "secret/shelfmark-broker created",
                        "job.batch/shelfmark-init created",
                        "job.batch/shelfmark-migrate created",
                        "job.batch/shelfmark-rollback created",
                        "cronjob.batch/shelfmark-check created",
                        "pod/shelfmark created");
    }

    @Test
    void aPodCanMountTheVolumesOfTheKafkaResource() throws IOException {
        JsonNode template = release.manifest("kafka.yaml").at("/spec/kafka/template");
        ObjectNode pod = (ObjectNode) release.manifest("shell.yaml");
        pod.withObject("/metadata").put("name", "broker");
        pod.withObject("/spec").set("volumes", template.at("/pod/volumes"));
        pod.withObject("/spec/containers/0").set("volumeMounts", template.at("/kafkaContainer/volumeMounts"));
        Files.writeString(release.manifests().resolve("broker.json"), pod.toString());

        assertThat(run("kubectl create -f broker.json -o jsonpath='{.spec.volumes[0].image.reference}'"))
                .containsPattern("/shelfmark-plugins:\\d");
    }

    @Test
    void strimzisModelHasEveryField() throws IOException {
        JsonNode kafka = release.manifest("kafka.yaml").get("spec");
        assertThat(STRICT.treeToValue(kafka, KafkaSpec.class).getKafka().getConfig())
                .isNotEmpty()
                .allSatisfy((key, value) -> assertThat(Stream.of(KafkaClusterSpec.FORBIDDEN_PREFIXES.split(", *", -1)))
                        .as("the prefixes of the settings that Strimzi ignores")
                        .noneMatch(key::startsWith));
        assertThat(STRICT.treeToValue(release.manifest("user.yaml").get("spec"), KafkaUserSpec.class)
                        .getAuthorization())
                .isNotNull();

        kafka.withObject("/kafka/template/pod").put("volume", "misspelt");
        assertThatThrownBy(() -> STRICT.treeToValue(kafka, KafkaSpec.class)).hasMessageContaining("\"volume\"");
    }
}
