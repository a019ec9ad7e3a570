package dev.shelfmark.tool.migrate.strimzi;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Streams;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** The volumes of a pod, and where its container mounts them. */
record PodVolumes(List<JsonNode> volumes, List<JsonNode> mounts) {

    /** Returns the volumes that Strimzi adds to the pods of a node pool. */
    static PodVolumes ofPool(JsonNode pool, KafkaResource resource) {
        JsonNode pod = resource.template(pool, "pod");
        return new PodVolumes(
                Stream.of("volumes", "templatedVolumes")
                        .flatMap(list -> pod.path(list).valueStream())
                        .toList(),
                resource.template(pool, "kafkaContainer")
                        .path("volumeMounts")
                        .valueStream()
                        .toList());
    }

    /** Returns the volumes of the {@code spec} of a pod with one container. */
    static PodVolumes ofPod(JsonNode pod) {
        return new PodVolumes(
                pod.path("volumes").valueStream().toList(),
                pod.at("/containers/0/volumeMounts").valueStream().toList());
    }

    static String name(JsonNode volumeOrMount) {
        return volumeOrMount.path("name").asText();
    }

    boolean hasVolume(String name) {
        return volumes.stream().anyMatch(volume -> name(volume).equals(name));
    }

    /** Returns the names of the volumes that are mounted at a path or above it. */
    List<String> volumesAt(String path) {
        return mounts.stream()
                .filter(mount ->
                        Path.of(path).startsWith(mount.path("mountPath").asText()))
                .map(PodVolumes::name)
                .filter(this::hasVolume)
                .toList();
    }

    /** Returns the names of the mounts that have no volume. Kubernetes rejects such a pod. */
    List<String> mountsWithoutVolume() {
        return mounts.stream()
                .map(PodVolumes::name)
                .filter(name -> !hasVolume(name))
                .toList();
    }

    /** Returns the names of volumes and the paths of mounts that occur twice. Kubernetes rejects such a pod too. */
    List<String> duplicates() {
        Set<String> seen = new HashSet<>();
        return Streams.concat(
                        volumes.stream().map(PodVolumes::name),
                        mounts.stream().map(mount -> mount.path("mountPath").asText()))
                .filter(each -> !seen.add(each))
                .toList();
    }

    /** Returns the volumes and mounts with one of the given names, without the fields that do not affect their files. */
    List<JsonNode> named(Set<String> names) {
        return Streams.concat(volumes.stream(), mounts.stream())
                .filter(entry -> names.contains(name(entry)))
                .<JsonNode>map(entry -> {
                    ObjectNode essential = entry.deepCopy();
                    essential.remove("readOnly");
                    if (essential.get("secret") instanceof ObjectNode secret) {
                        secret.remove("optional");
                    }
                    return essential;
                })
                .toList();
    }
}
