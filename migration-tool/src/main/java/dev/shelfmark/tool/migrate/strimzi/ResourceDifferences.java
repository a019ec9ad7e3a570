package dev.shelfmark.tool.migrate.strimzi;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Describes how a manifest differs from the resource that is running in Kubernetes, with one phrase for each field, such
 * as {@code change spec.kafka.listeners[tls].port from 9093 to 9094}.
 */
final class ResourceDifferences {

    private static final String LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration";

    /** The fields that take free-form values, which may be secrets. */
    private static final Pattern FREE_FORM =
            Pattern.compile("\\.(config|listenerConfig|env|javaSystemProperties|annotations)\\b");

    private final List<String> found = new ArrayList<>();

    private ResourceDifferences() {}

    /** Compares the specs, labels and annotations. Everything else is filled in by Kubernetes or by Strimzi. */
    static List<String> between(JsonNode running, JsonNode manifest) {
        ResourceDifferences differences = new ResourceDifferences();
        differences.compareMetadata("labels", running, manifest);
        differences.compareMetadata("annotations", running, manifest);
        differences.compare("spec", running.path("spec"), manifest.path("spec"));
        return differences.found;
    }

    /** Only Strimzi's own keys instruct its operator, and a file only removes what an earlier file has set. */
    private void compareMetadata(String field, JsonNode running, JsonNode manifest) {
        Set<String> keys = new LinkedHashSet<>();
        for (JsonNode file : List.of(lastApplied(running), manifest)) {
            file.at("/metadata/" + field).fieldNames().forEachRemaining(keys::add);
        }
        keys.removeIf(key -> !key.startsWith("strimzi.io/"));
        for (String key : keys) {
            compare(
                    "metadata." + field + "[" + key + "]",
                    running.at("/metadata/" + field).path(key),
                    manifest.at("/metadata/" + field).path(key));
        }
    }

    private static JsonNode lastApplied(JsonNode running) {
        try {
            return new ObjectMapper()
                    .readTree(running.at("/metadata/annotations")
                            .path(LAST_APPLIED)
                            .asText());
        } catch (JsonProcessingException unreadable) {
            // We cannot tell what a file has set, so every label and annotation counts.
            return running;
        }
    }

    private void compare(String path, JsonNode before, JsonNode after) {
        if (isAbsent(before) || isAbsent(after)) {
            if (isAbsent(before) != isAbsent(after)) {
                found.add((isAbsent(before) ? "add " : "remove ") + path);
            }
        } else if (before.isContainerNode() && before.getNodeType() == after.getNodeType()) {
            Map<String, JsonNode> had = children(before);
            Map<String, JsonNode> has = children(after);
            Set<String> steps = new LinkedHashSet<>(had.keySet());
            steps.addAll(has.keySet());
            JsonNode missing = JsonNodeFactory.instance.missingNode();
            steps.forEach(
                    step -> compare(path + step, had.getOrDefault(step, missing), has.getOrDefault(step, missing)));
        } else if (before.isContainerNode() || after.isContainerNode()) {
            found.add("change " + path);
        } else if (!text(before).equals(text(after))) {
            boolean isShown = !FREE_FORM.matcher(path).find();
            found.add("change " + path + (isShown ? " from " + text(before) + " to " + text(after) : ""));
        }
    }

    /** Kubernetes drops a field whose value is null. */
    private static boolean isAbsent(JsonNode value) {
        return value.isMissingNode() || value.isNull();
    }

    /** Kubernetes stores 1.0 as 1. */
    private static String text(JsonNode value) {
        return value.isFloatingPointNumber() && Double.isFinite(value.doubleValue())
                ? value.decimalValue().stripTrailingZeros().toPlainString()
                : value.asText();
    }

    /** Returns the children by their step in a path. A list's entries go by their names, so that they may move. */
    private static Map<String, JsonNode> children(JsonNode parent) {
        Map<String, JsonNode> children = new LinkedHashMap<>();
        if (parent instanceof ObjectNode object) {
            object.forEachEntry((key, value) -> children.put(key.contains(".") ? "[" + key + "]" : "." + key, value));
            return children;
        }
        Multiset<String> names = HashMultiset.create();
        for (JsonNode entry : parent) {
            String name = entry.path("name").asText(Integer.toString(children.size()));
            int earlier = names.add(name, 1);
            children.put("[" + name + (earlier == 0 ? "" : " #" + (earlier + 1)) + "]", entry);
        }
        return children;
    }
}
