package dev.shelfmark.compat.containers;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import dev.shelfmark.servers.ChildProcess;
import dev.shelfmark.servers.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;

/**
 * A real API server with RBAC, and the real Job controller. The namespace has the Pod Security level "restricted". There is
 * no node and no operator, and the definitions of the operators' resources accept any field.
 */
final class ControlPlane implements AutoCloseable {

    static final String NAMESPACE = "kafka";

    private final List<ChildProcess> processes = new ArrayList<>();
    private final Path directory;
    private final Path workingDirectory;
    private final int port;

    /**
     * Starts the servers.
     *
     * @param workingDirectory where scripts run
     */
    ControlPlane(Path directory, Path workingDirectory) throws IOException {
        this.directory = directory;
        this.workingDirectory = workingDirectory;
        Release.shell(directory, "openssl genrsa -out key 2048; echo secret,admin,1,system:masters > tokens");
        int clientPort;
        int peerPort;
        try (Ports ports = new Ports()) {
            clientPort = ports.next();
            peerPort = ports.next();
            port = ports.next();
        }
        Files.writeString(directory.resolve("kubeconfig"), """
                apiVersion: v1
                kind: Config
                clusters: [{name: test, cluster: {server: "https://127.0.0.1:%s", insecure-skip-tls-verify: true}}]
                users: [{name: test, user: {token: secret}}]
                contexts: [{name: test, context: {cluster: test, user: test, namespace: %s}}]
                current-context: test
                """.formatted(port, NAMESPACE));
        String etcd = "http://127.0.0.1:" + clientPort;
        startServer("etcd --listen-client-urls=" + etcd + " --advertise-client-urls=" + etcd
                + " --listen-peer-urls=http://127.0.0.1:" + peerPort);
        // WatchList needs a newer etcd than conda-forge's.
        ChildProcess server = startServer("kube-apiserver --etcd-servers=" + etcd + " --secure-port=" + port
                + " --bind-address=127.0.0.1 --advertise-address=192.0.2.1 --cert-dir=certificates"
                + " --token-auth-file=tokens --authorization-mode=RBAC --service-account-issuer=https://example.com"
                + " --service-account-key-file=key --service-account-signing-key-file=key"
                + " --service-cluster-ip-range=10.0.0.0/24 --feature-gates=WatchList=false,ImageVolume=true");
        Awaitility.await("the API server")
                .atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofSeconds(1))
                .failFast(() -> assertThat(server.alive()).as(server.output()).isTrue())
                .ignoreExceptions()
                .until(() -> run("kubectl get --raw /readyz").equals("ok"));
        startServer("kube-controller-manager --kubeconfig=kubeconfig --controllers=job --leader-elect=false"
                + " --secure-port=0");
        run("""
                kubectl create namespace %1$s
                kubectl label namespace %1$s pod-security.kubernetes.io/{enforce,warn}=restricted
                define() {
                  kubectl create -f - <<END
                apiVersion: apiextensions.k8s.io/v1
                kind: CustomResourceDefinition
                metadata: {name: ${2,,}s.$1}
                spec:
                  group: $1
                  names: {kind: $2, plural: ${2,,}s}
                  scope: Namespaced
                  versions:
                    - {name: v1, served: true, storage: true, subresources: {status: {}},
                       schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
                END
                }
                for kind in Kafka KafkaNodePool KafkaUser; do define kafka.strimzi.io $kind; done
                for kind in PodMonitor PrometheusRule; do define monitoring.coreos.com $kind; done
                kubectl wait crd --all --for=condition=Established --timeout=2m
                """.formatted(NAMESPACE));
    }

    private ChildProcess startServer(String command) {
        String name = command.substring(0, command.indexOf(' '));
        List<String> line = List.of("sh", "-c", "cd " + directory + " && exec " + command);
        ChildProcess server = ChildProcess.start(name, line, directory.resolve(name + ".log"), true);
        processes.add(server);
        return server;
    }

    int port() {
        return port;
    }

    Path certificate() {
        return directory.resolve("certificates/apiserver.crt");
    }

    /** Runs a script that must succeed, in which kubectl is an administrator's and fails on warnings. */
    String run(String script) throws IOException {
        return Release.shell(
                workingDirectory,
                environment() + "kubectl() { command kubectl --warnings-as-errors \"$@\"; }\n" + script);
    }

    /** Starts a command that may fail. */
    ChildProcess start(String command) throws IOException {
        List<String> line = List.of("bash", "-c", environment() + "cd " + workingDirectory + " && exec " + command);
        ChildProcess process = ChildProcess.start(command, line, Files.createTempFile(directory, "", ".log"), false);
        processes.add(process);
        return process;
    }

    private String environment() {
        return "export KUBECONFIG=" + directory + "/kubeconfig KUBECACHEDIR=" + directory + "/cache\n";
    }

    JsonNode get(String what) throws IOException {
        return new ObjectMapper().readTree(run("kubectl get " + what + " -o json"));
    }

    /**
     * Creates the resource {@code my-cluster} with the pools {@code broker} and {@code controller}, or replaces them. Its
     * file is {@code without-shelfmark.yaml}, and {@code my-cluster.yaml} is the same with Shelfmark's lines added.
     */
    void createKafka(Object config) throws IOException {
        ObjectMapper yaml = new YAMLMapper();
        JsonNode kafka = yaml.readTree("""
                apiVersion: kafka.strimzi.io/v1
                kind: Kafka
                metadata: {name: my-cluster}
                spec:
                  kafka:
                    tieredStorage: {type: custom}
                    config: %s
                    template:
                      pod: {volumes: [{name: s3, secret: {secretName: s3}}]}
                      kafkaContainer: {volumeMounts: [{name: s3, mountPath: /mnt/s3}]}
                """.formatted(new ObjectMapper().writeValueAsString(config)));
        yaml.writeValue(workingDirectory.resolve("without-shelfmark.yaml").toFile(), kafka);
        JsonNode edited = yaml.readerForUpdating(kafka)
                .readValue(workingDirectory.resolve("add-to-kafka.yaml").toFile());
        yaml.writeValue(workingDirectory.resolve("my-cluster.yaml").toFile(), edited);
        run("""
                kubectl delete kafka,kafkanodepool --all
                kubectl apply -f without-shelfmark.yaml
                for role in broker controller; do
                  kubectl create -f - <<END
                apiVersion: kafka.strimzi.io/v1
                kind: KafkaNodePool
                metadata: {name: $role, labels: {strimzi.io/cluster: my-cluster}}
                spec: {roles: [$role]}
                END
                done
                """);
    }

    /** Waits for the pod that the Job controller creates for a script. */
    JsonNode awaitPendingPod(ChildProcess script) {
        return Awaitility.await("the pod of " + script)
                .atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofSeconds(1))
                .failFast(() -> assertThat(script.alive()).as(script.output()).isTrue())
                .until(
                        () -> get("pods -l job-name --field-selector=status.phase=Pending"),
                        pods -> pods.at("/items/0").isObject())
                .at("/items/0");
    }

    /** Writes the status as Strimzi's operator does when it has finished with a generation of the resource. */
    void reportReady(JsonNode kafka, String clusterId) throws IOException {
        run("""
                kubectl patch kafka my-cluster --subresource=status --type=merge -p \
                  '{"status": {"clusterId": "%s", "observedGeneration": %s, "conditions": [{"type": "Ready", "status": "True"}]}}'
                """.formatted(clusterId, kafka.at("/metadata/generation")));
    }

    @Override
    public void close() {
        processes.forEach(ChildProcess::kill);
    }
}
