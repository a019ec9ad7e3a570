package dev.shelfmark.tool.migrate.strimzi;

import static dev.shelfmark.tool.migrate.strimzi.Manifests.name;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Sets;
import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacle.Kind;
import dev.shelfmark.tool.migrate.shared.Obstacles;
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
import org.jspecify.annotations.Nullable;

/**
 * What the operator's own file would do to a running {@link KafkaResource}. Strimzi's roll cannot be stopped once it has
 * begun, so the file may only add what the import can test:
 *
 * <ul>
 *   <li>Apart from Shelfmark's lines, the file equals what is running.
 *   <li>Every node can start, and every broker has the files that the plugin's settings name.
 *   <li>Those files come from the same volumes as in the import's pod, where {@code ResourceCheck} tests them.
 * </ul>
 */
public final class ManifestChange {

    /** Strimzi mounts additional volumes only below this directory. */
    private static final String MOUNTS = "/mnt/";

    private static final Pattern MOUNTED_PATH = Pattern.compile("(?<![\\w/.-])" + MOUNTS + "[\\w/.-]+");
    private static final String PROVIDERS = "config.providers";
    private static final String OWN_NAME = "shelfmark";
    private static final String PLUGIN_VOLUME = "shelfmark-plugins";
    private static final int MOST_DIFFERENCES = 20;

    private final Manifests file;
    private final KafkaResource before;
    private final KafkaResource after;
    private final @Nullable PodVolumes tested;

    /** The two volumes of the guide, and any that the operator has added to the import under a name like theirs. */
    private final Set<String> ownVolumes = new TreeSet<>(Set.of(PLUGIN_VOLUME, "shelfmark-broker"));

    public ManifestChange(Manifests file, KafkaResource running) {
        this.file = file;
        this.before = running;
        this.after = file.appliedTo(running);
        this.tested = file.importsPod().map(PodVolumes::ofPod).orElse(null);
        if (tested != null) {
            tested.volumes().stream()
                    .map(PodVolumes::name)
                    .filter(volume -> volume.startsWith(OWN_NAME))
                    .forEach(ownVolumes::add);
        }
    }

    /** Returns the brokers' settings after the change. */
    public Map<String, String> settings() {
        return after.settings();
    }

    /** Whether the plugin is in the operator's Kafka image, whose files the command cannot see, instead of a volume. */
    public boolean isPluginInKafkaImage() {
        JsonNode image = after.json().at("/spec/kafka/image");
        return image.isTextual()
                && (before.hasPlugin() || !image.equals(before.json().at("/spec/kafka/image")))
                && !settings().getOrDefault(BrokerInstructions.CLASS_PATH, "").startsWith(MOUNTS)
                && after.pools().stream()
                        .noneMatch(pool -> PodVolumes.ofPool(pool, after).hasVolume(PLUGIN_VOLUME));
    }

    public List<Obstacle> obstacles() {
        List<Obstacle> found = new ArrayList<>();
        otherChanges(before.toString(), kafkaDifferences()).ifPresent(found::add);
        for (JsonNode pool : after.pools()) {
            obstacleIn(pool).ifPresent(found::add);
        }
        if (tested == null) {
            found.add(Obstacle.warning(
                    Kind.NOT_TRIED,
                    file + ": it is unknown whether the brokers would mount the same volumes as this pod",
                    "Start the import with run-job, which appends the Job's manifest to the file"));
        }
        return found;
    }

    private Optional<Obstacle> otherChanges(String resource, List<String> differences) {
        if (differences.isEmpty()) {
            return Optional.empty();
        }
        int omitted = differences.size() - MOST_DIFFERENCES;
        return Optional.of(error(
                "besides adding Shelfmark to " + resource + ", the file would "
                        + differences.stream().limit(MOST_DIFFERENCES).collect(Collectors.joining("; "))
                        + (omitted > 0 ? "; and make " + omitted + " more changes" : ""),
                "Correct the file, or apply those changes separately before the import. 'kubectl diff' shows them"
                        + " in full"));
    }

    private List<String> kafkaDifferences() {
        List<String> differences =
                new ArrayList<>(ResourceDifferences.between(withoutShelfmark(before), withoutShelfmark(after)));
        for (String provider : Sets.difference(providers(before), providers(after))) {
            differences.add("remove " + provider + " from " + PROVIDERS);
        }
        return differences;
    }

    /** Returns a copy of a resource without the parts that the file may add or change. */
    private JsonNode withoutShelfmark(KafkaResource resource) {
        ObjectNode copy = resource.json().deepCopy();
        ObjectNode kafka = child(child(copy, "spec"), "kafka");
        child(kafka, "config").properties().removeIf(setting -> isOwnSetting(setting.getKey()));
        removeOwnVolumes(child(kafka, "template"));
        if (isPluginInKafkaImage()) {
            kafka.remove("image");
        }
        if (!before.json().at("/spec/kafka").has("metricsConfig")
                && kafka.at("/metricsConfig/type").asText().equals("jmxPrometheusExporter")) {
            kafka.remove("metricsConfig");
        }
        return copy;
    }

    private boolean isOwnSetting(String key) {
        Set<String> added = Sets.union(Sets.difference(providers(after), providers(before)), Set.of(OWN_NAME));
        return isPluginsSetting(key)
                || key.equals(BrokerInstructions.READ_QUEUE)
                || key.equals(PROVIDERS)
                || added.stream().anyMatch(provider -> key.startsWith(PROVIDERS + "." + provider + "."));
    }

    private static boolean isPluginsSetting(String key) {
        if (key.startsWith(RlmmConfig.BROKER_PREFIX)) {
            // The others belong to Kafka's own manager, which serves the tiered data until the cutover.
            return !key.startsWith(RlmmConfig.BROKER_PREFIX + "remote.log.metadata.");
        }
        return key.equals(BrokerInstructions.CLASS_NAME) || key.equals(BrokerInstructions.CLASS_PATH);
    }

    /** Returns the names of the config providers other than Shelfmark's. */
    private static Set<String> providers(KafkaResource resource) {
        return Stream.of(resource.settings().getOrDefault(PROVIDERS, "").split(","))
                .map(String::trim)
                .filter(name -> !name.isEmpty() && !name.equals(OWN_NAME))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private void removeOwnVolumes(ObjectNode template) {
        Map.of("pod", "volumes", "kafkaContainer", "volumeMounts").forEach((part, list) -> {
            ObjectNode parent = child(template, part);
            ArrayNode entries = parent.get(list) instanceof ArrayNode given ? given : parent.putArray(list);
            entries.removeIf(entry -> ownVolumes.contains(PodVolumes.name(entry)));
        });
    }

    /** Returns a child, and creates it if necessary, so that a missing child compares equal to an emptied one. */
    private static ObjectNode child(ObjectNode parent, String name) {
        return parent.get(name) instanceof ObjectNode child ? child : parent.putObject(name);
    }

    private Optional<Obstacle> obstacleIn(JsonNode pool) {
        JsonNode running = before.pools().stream()
                .filter(each -> name(each).equals(name(pool)))
                .findFirst()
                .orElse(null);
        if (running == null) {
            return otherChanges(before.toString(), List.of("add " + title(pool)));
        }
        PodVolumes pod = PodVolumes.ofPool(pool, after);
        return otherChanges(title(pool), ResourceDifferences.between(withoutShelfmark(running), withoutShelfmark(pool)))
                .or(() -> missingFiles(pool, pod))
                .or(() -> invalidPod(pool, pod))
                .or(() -> untestedVolumes(pool, pod))
                .or(() -> notYetApplied(running, pool));
    }

    /**
     * Requires that a pool is changed before the {@code Kafka} resource, because Kubernetes changes one resource at a
     * time, and the new resource would not work with the old pool. So the new pool must work with the old resource.
     */
    private Optional<Obstacle> notYetApplied(JsonNode running, JsonNode pool) {
        if (ResourceDifferences.between(running, pool).isEmpty()) {
            return Optional.empty();
        }
        List<String> early = ownMountsWithoutVolume(PodVolumes.ofPool(pool, before));
        return unlessEmpty(early, pool, "would have no volume until the Kafka resource is applied, for ", cure(pool))
                .or(() -> Optional.of(error(
                        "the changes to " + title(pool) + " are correct, but must come before those to " + before,
                        "Apply only that pool now, and then repeat the import")));
    }

    private static String title(JsonNode pool) {
        return "the node pool " + name(pool);
    }

    /**
     * Returns a copy of a pool without Shelfmark's volumes, but with the templates that it inherits. A pool may
     * therefore get a template of its own, provided that this begins as a copy of the inherited one.
     */
    private JsonNode withoutShelfmark(JsonNode pool) {
        ObjectNode copy = pool.deepCopy();
        ObjectNode template = child(child(copy, "spec"), "template");
        for (String part : List.of("pod", "kafkaContainer")) {
            template.set(part, before.template(pool, part).deepCopy());
        }
        removeOwnVolumes(template);
        return copy;
    }

    /** Finds paths in the plugin's settings for which the brokers of a pool would have no volume. */
    private Optional<Obstacle> missingFiles(JsonNode pool, PodVolumes pod) {
        List<String> missing = mountedPaths()
                .filter(path -> hasBrokers(pool) && pod.volumesAt(path).isEmpty())
                .toList();
        return unlessEmpty(missing, pool, "would have no volume for ", cure(pool));
    }

    /** Returns the paths in the plugin's settings that need a volume. */
    private Stream<String> mountedPaths() {
        return settings().entrySet().stream()
                .filter(setting -> isPluginsSetting(setting.getKey()))
                .flatMap(setting -> MOUNTED_PATH.matcher(setting.getValue()).results())
                .map(MatchResult::group)
                .distinct();
    }

    /** Finds what makes Kubernetes reject a pod. By that time, Strimzi has already deleted the old pod. */
    private Optional<Obstacle> invalidPod(JsonNode pool, PodVolumes pod) {
        return unlessEmpty(ownMountsWithoutVolume(pod), pool, "would have a mount but no volume for ", cure(pool))
                .or(() -> unlessEmpty(pod.duplicates(), pool, "would have two entries for ", "Remove one of them"));
    }

    /** Other mounts may refer to the volumes that Strimzi itself defines. */
    private List<String> ownMountsWithoutVolume(PodVolumes pod) {
        return pod.mountsWithoutVolume().stream().filter(ownVolumes::contains).toList();
    }

    private Optional<Obstacle> untestedVolumes(JsonNode pool, PodVolumes pod) {
        if (tested == null) {
            return Optional.empty();
        }
        Set<String> used = new TreeSet<>(ownVolumes);
        mountedPaths().map(pod::volumesAt).forEach(used::addAll);
        List<JsonNode> untested = new ArrayList<>(pod.named(used));
        untested.removeAll(tested.named(used));
        return unlessEmpty(
                untested,
                pool,
                "would have a volume or mount that the import does not have, and so cannot test: ",
                "Use the same in your file and in job.yaml");
    }

    private Optional<Obstacle> unlessEmpty(List<?> things, JsonNode pool, String problem, String cure) {
        return things.isEmpty()
                ? Optional.empty()
                : Optional.of(error("the pods of " + title(pool) + " " + problem + Obstacles.some(things), cure));
    }

    /** Says where a pool gets its volumes and mounts from. */
    private static String cure(JsonNode pool) {
        boolean hasPod = pool.at("/spec/template/pod").isObject();
        boolean hasContainer = pool.at("/spec/template/kafkaContainer").isObject();
        if (!hasPod && !hasContainer) {
            return "Correct the paths, volumes and mounts in the Kafka resource";
        }
        return "The pool's own template replaces that of the Kafka resource, so add Shelfmark's volumes to the pool's"
                + " template.pod" + (hasPod ? "" : " (begin with a copy of the resource's)")
                + (hasContainer ? ", and the mounts to its template.kafkaContainer" : "")
                + ". Then give the pool's file to the import too";
    }

    private static boolean hasBrokers(JsonNode pool) {
        return pool.at("/spec/roles").valueStream().anyMatch(role -> "broker".equals(role.asText()));
    }

    private Obstacle error(String problem, String cure) {
        return Obstacle.error(Kind.BROKER_SETTING, file + ": " + problem, cure);
    }
}
