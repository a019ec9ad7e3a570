package dev.shelfmark.tool.migrate;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.tool.migrate.Obstacle.Kind;
import dev.shelfmark.tool.migrate.setup.KafkaResource;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;

/**
 * Tries out the patch that adds the plugin to a {@link KafkaResource}, by applying it to a copy of the resource.
 * Strimzi's roll cannot be stopped once it has begun, so we look in advance for anything that the new pods would lack,
 * such as a volume. The resulting broker settings are tested by {@link BrokerFileCheck}.
 */
final class KafkaPatch {

    /** Strimzi mounts additional volumes only below this directory. */
    private static final String MOUNTS = "/mnt/";

    private static final Pattern MOUNTED_PATH = Pattern.compile("(?<![\\w/.-])" + MOUNTS + "[\\w/.-]+");

    private final Path file;
    private final JsonNode patch;
    private final KafkaResource before;
    private final KafkaResource after;

    KafkaPatch(Path file, KafkaResource resource) {
        this.file = file;
        this.patch = read(file);
        this.before = resource;
        this.after = new KafkaResource(merge(resource.json(), patch), resource.pools());
    }

    private static JsonNode read(Path file) {
        try {
            Object yaml = new Yaml(new SafeConstructor(new LoaderOptions())).load(Files.readString(file));
            JsonNode patch = new ObjectMapper().valueToTree(yaml);
            if (!patch.at("/spec/kafka").isObject()) {
                throw CommandException.usage("with --strimzi, --broker-config takes a patch for the Kafka resource,"
                        + " but " + file + " has no spec.kafka");
            }
            return patch;
        } catch (IOException e) {
            throw CommandException.usage("the file " + file + " cannot be read: " + FileErrors.reason(e), e);
        } catch (YAMLException e) {
            // We report only the line number, because the parser's message quotes the file, which may contain secrets.
            String line = e instanceof MarkedYAMLException marked && marked.getProblemMark() != null
                    ? " (line " + (marked.getProblemMark().getLine() + 1) + ")"
                    : "";
            throw CommandException.usage("the file " + file + " is not a single, valid YAML document" + line);
        }
    }

    /** Applies a patch as {@code kubectl patch --type merge} does (RFC 7386). */
    private static JsonNode merge(JsonNode target, JsonNode patch) {
        if (!patch.isObject()) {
            return patch;
        }
        ObjectNode merged = target.isObject() ? target.deepCopy() : JsonNodeFactory.instance.objectNode();
        patch.forEachEntry((key, value) -> {
            if (value.isNull()) {
                merged.remove(key);
            } else {
                merged.set(key, merge(merged.path(key), value));
            }
        });
        return merged;
    }

    /** Returns the brokers' settings after the patch. */
    Map<String, String> settings() {
        return after.settings();
    }

    /** Whether a path is inside a Kafka image that the patch introduces. The command cannot see that image's files. */
    boolean isInNewImage(String path) {
        return patch.at("/spec/kafka").has("image") && !path.startsWith(MOUNTS);
    }

    /**
     * Finds list entries that the patch would accidentally remove from the resource, and node pools that would end up
     * with the wrong volumes or mounts.
     */
    List<Obstacle> obstacles() {
        List<Obstacle> found = new ArrayList<>();
        dropped("the volume", names(before, "/pod/volumes"), names(after, "/pod/volumes"))
                .ifPresent(found::add);
        for (String list : List.of("volumeMounts", "env")) {
            String pointer = "/kafkaContainer/" + list;
            dropped("the entry of " + list, names(before, pointer), names(after, pointer))
                    .ifPresent(found::add);
        }
        dropped("the config provider", providers(before), providers(after)).ifPresent(found::add);
        for (JsonNode pool : after.pools()) {
            boolean hasBrokers = pool.at("/spec/roles").valueStream().anyMatch(role -> "broker".equals(role.asText()));
            if (hasBrokers) {
                missingMounts(pool).ifPresent(found::add);
            } else {
                mountsWithoutVolumes(pool).or(() -> needlessPassword(pool)).ifPresent(found::add);
            }
        }
        return found;
    }

    private Optional<Obstacle> dropped(String what, Set<String> had, Set<String> has) {
        List<String> lost = had.stream().filter(name -> !has.contains(name)).toList();
        return lost.isEmpty()
                ? Optional.empty()
                : Optional.of(Obstacle.error(
                        Kind.BROKER_SETTING,
                        file + " would remove " + what + " " + String.join(", ", lost) + " from " + before
                                + ", because a patch replaces whole lists",
                        "Copy it from the resource into the patch"));
    }

    private static Set<String> names(KafkaResource resource, String list) {
        return names(resource.json().at("/spec/kafka/template" + list));
    }

    private static Set<String> names(JsonNode list) {
        return list.valueStream()
                .map(entry -> entry.path("name").asText())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static Set<String> providers(KafkaResource resource) {
        return Stream.of(
                        resource.settings().getOrDefault("config.providers", "").split(","))
                .map(String::trim)
                .filter(name -> !name.isEmpty())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Finds paths in the plugin's settings for which the brokers of a pool would have no volume. */
    private Optional<Obstacle> missingMounts(JsonNode pool) {
        List<String> missing = settings().entrySet().stream()
                .filter(setting -> setting.getKey().startsWith(RlmmConfig.BROKER_PREFIX)
                        || setting.getKey().equals(BrokerFile.CLASS_PATH))
                .flatMap(setting -> MOUNTED_PATH.matcher(setting.getValue()).results())
                .map(MatchResult::group)
                .filter(path -> !isMounted(path, pool))
                .distinct()
                .toList();
        if (missing.isEmpty()) {
            return Optional.empty();
        }
        JsonNode own = pool.at("/spec/template");
        return Optional.of(Obstacle.error(
                Kind.BROKER_SETTING,
                file + ": the brokers of the node pool " + name(pool) + " would have no volume for "
                        + Obstacles.some(missing),
                own.has("pod") || own.has("kafkaContainer")
                        ? "The pool's template overrides that of the Kafka resource, so add the patch's volumes and"
                                + " mounts to the pool first"
                        : "Correct the paths, or the volumes and mounts in the patch"));
    }

    /**
     * Finds controllers that would inherit the patch's mounts, but not its volumes. Kubernetes rejects such a pod, and
     * by that time Strimzi has already deleted the old pod.
     */
    private Optional<Obstacle> mountsWithoutVolumes(JsonNode pool) {
        Set<String> mounts = names(template(pool, "kafkaContainer").path("volumeMounts"));
        mounts.retainAll(names(after, "/pod/volumes"));
        mounts.removeAll(names(template(pool, "pod").path("volumes")));
        if (mounts.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(Obstacle.error(
                Kind.BROKER_SETTING,
                file + ": the controllers of the node pool " + name(pool) + " would mount " + Obstacles.some(mounts)
                        + ", which the pool's own pod template lacks",
                "Patch that pool with controllers.yaml first"));
    }

    private Optional<Obstacle> needlessPassword(JsonNode pool) {
        return Optional.ofNullable(settings().get(RlmmConfig.BROKER_PREFIX + "jdbc.password.file"))
                .filter(password -> isMounted(password, pool))
                .map(password -> Obstacle.warning(
                        Kind.BROKER_SETTING,
                        file + ": the controllers of the node pool " + name(pool) + " would get " + password
                                + ", which they do not need",
                        "Patch that pool with controllers.yaml first"));
    }

    private boolean isMounted(String path, JsonNode pool) {
        JsonNode pod = template(pool, "pod");
        Set<String> volumes = names(pod.path("volumes"));
        volumes.addAll(names(pod.path("templatedVolumes")));
        return template(pool, "kafkaContainer")
                .path("volumeMounts")
                .valueStream()
                .filter(mount -> volumes.contains(mount.path("name").asText()))
                .anyMatch(mount ->
                        Path.of(path).startsWith(mount.path("mountPath").asText()));
    }

    /**
     * Returns the part of the template that applies to a pool, such as {@code pod}. If the pool defines that part
     * itself, Strimzi ignores the resource's version instead of merging the two.
     */
    private JsonNode template(JsonNode pool, String part) {
        JsonNode own = pool.at("/spec/template/" + part);
        return own.isObject() ? own : after.json().at("/spec/kafka/template/" + part);
    }

    private static String name(JsonNode pool) {
        return pool.at("/metadata/name").asText();
    }
}
