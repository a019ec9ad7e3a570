package dev.shelfmark.compat.containers;

import com.fasterxml.jackson.databind.JsonNode;
import dev.shelfmark.compat.broker.ShelfmarkCommand.Run;
import dev.shelfmark.servers.ChildProcess;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** Runs a pod's containers in Podman as the kubelet would: without a terminal, and with their limits and volumes. */
final class Kubelet {

    /** A user that no image knows, of the kind that OpenShift assigns. */
    static final String ANY_USER = "54321:0";

    private final List<String> containers = new ArrayList<>();
    private final ControlPlane kubernetes;
    private final Path directory;
    private final Path plugins;

    /**
     * Creates a kubelet without pods.
     *
     * @param plugins the files of the only image that pods mount as a volume
     */
    Kubelet(ControlPlane kubernetes, Path directory, Path plugins) {
        this.kubernetes = kubernetes;
        this.directory = directory;
        this.plugins = plugins;
    }

    /** Starts the containers of a pod's {@code spec}. */
    List<Run> start(JsonNode pod) throws IOException {
        Map<String, Path> volumes = new HashMap<>();
        for (JsonNode volume : pod.get("volumes")) {
            volumes.put(volume.get("name").asText(), volume.has("image") ? plugins : prepare(volume, pod));
        }
        return pod.get("containers")
                .valueStream()
                .map(container -> start(container, volumes))
                .toList();
    }

    private Path prepare(JsonNode volume, JsonNode pod) throws IOException {
        Path files = Files.createTempDirectory(directory, "volume");
        Files.setPosixFilePermissions(files, PosixFilePermissions.fromString("rwxrwxrwx"));
        if (volume.has("secret")) {
            String secret = volume.at("/secret/secretName").asText();
            boolean isLeftOut = volume.at("/secret/optional").asBoolean()
                    && kubernetes
                            .run("kubectl get secret --ignore-not-found " + secret)
                            .isBlank();
            if (!isLeftOut) {
                writeSecret(secret, files);
                keepOnly(volume.at("/secret/items").findValuesAsText("key"), files);
            }
        } else if (volume.has("projected")) {
            String token = kubernetes.run(
                    "kubectl create token " + pod.get("serviceAccountName").asText());
            Files.writeString(files.resolve("token"), token);
            Files.writeString(files.resolve("namespace"), ControlPlane.NAMESPACE);
            Files.writeString(files.resolve("ca.crt"), Files.readString(kubernetes.certificate()));
        }
        return files;
    }

    /** Leaves only the keys that a volume lists as its {@code items}, if it lists any. */
    private static void keepOnly(List<String> keys, Path files) throws IOException {
        try (DirectoryStream<Path> all = Files.newDirectoryStream(files)) {
            for (Path file : all) {
                if (!keys.isEmpty() && !keys.contains(file.getFileName().toString())) {
                    Files.delete(file);
                }
            }
        }
    }

    void writeSecret(String name, Path files) throws IOException {
        for (Map.Entry<String, JsonNode> key :
                kubernetes.get("secret " + name).get("data").properties()) {
            Files.write(
                    files.resolve(key.getKey()),
                    Base64.getDecoder().decode(key.getValue().asText()));
        }
    }

    private Run start(JsonNode container, Map<String, Path> volumes) {
        String name = "shelfmark-test-" + UUID.randomUUID();
        containers.add(name);
        List<String> line = new ArrayList<>(List.of(
                "podman",
                "run",
                "--name=" + name,
                "--network=host",
                "--user=" + ANY_USER,
                "--passwd=false",
                "--cap-drop=ALL",
                "--read-only",
                "--read-only-tmpfs=false",
                "--memory=" + container.at("/resources/limits/memory").asText().replace("i", ""),
                "--env=KUBERNETES_SERVICE_HOST=127.0.0.1",
                "--env=KUBERNETES_SERVICE_PORT=" + kubernetes.port()));
        for (JsonNode variable : container.path("env")) {
            line.add("--env=" + variable.get("name").asText() + "="
                    + variable.get("value").asText());
        }
        for (JsonNode mount : container.get("volumeMounts")) {
            line.add("--volume=" + volumes.get(mount.get("name").asText()) + ":"
                    + mount.get("mountPath").asText() + (mount.path("readOnly").asBoolean() ? ":ro,z" : ":z"));
        }
        if (container.has("command")) {
            line.add("--entrypoint=" + container.get("command"));
        }
        line.add(container.get("image").asText());
        container.path("args").forEach(argument -> line.add(argument.asText()));
        return new Run(ChildProcess.start(name, line, directory.resolve(name + ".log"), false));
    }

    String newestContainer() {
        return containers.get(containers.size() - 1);
    }

    void removeContainers() throws IOException {
        for (String container : containers) {
            Release.shell(directory, "podman rm --force --ignore --time=0 " + container);
        }
        containers.clear();
    }
}
