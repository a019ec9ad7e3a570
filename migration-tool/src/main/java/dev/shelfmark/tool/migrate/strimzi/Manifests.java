package dev.shelfmark.tool.migrate.strimzi;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.collect.Iterables;
import com.google.common.collect.Streams;
import dev.shelfmark.text.TextFiles;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.Tag;

/** A file that the operator is going to give to {@code kubectl apply}, with a {@code Kafka} resource among its documents. */
public record Manifests(Path path, List<JsonNode> documents) {

    /** Kubernetes itself accepts at most 3 MiB in a request, and 1 MiB in the Secret that brings the file to the Job. */
    private static final int MOST_BYTES = 3 << 20;

    /** The limits after aliases are expanded. A large resource has a few thousand values. */
    private static final int MOST_VALUES = 500_000;

    private static final int DEEPEST = 50;

    /** Reads dates as text, and takes the last value of a repeated key, as kubectl does. */
    private static final class KubernetesYaml extends SafeConstructor {
        KubernetesYaml() {
            super(new LoaderOptions());
            yamlConstructors.put(Tag.TIMESTAMP, new ConstructYamlStr());
        }
    }

    public static Manifests read(Path path) {
        ObjectMapper json = new ObjectMapper();
        try {
            List<Object> documents = new ArrayList<>();
            new Yaml(new KubernetesYaml())
                    .loadAll(TextFiles.text(path, MOST_BYTES))
                    .forEach(documents::add);
            if (count(documents, 0, MOST_VALUES) < 0) {
                throw CommandException.usage("the aliases in " + path + " refer to themselves, or expand to more than "
                        + Formats.count(MOST_VALUES) + " values or " + DEEPEST + " levels");
            }
            return new Manifests(
                    path,
                    documents.stream()
                            .<JsonNode>map(json::valueToTree)
                            .flatMap(each ->
                                    isOfKind(each, "List") ? each.path("items").valueStream() : Stream.of(each))
                            .toList());
        } catch (IOException e) {
            throw CommandException.usage("the file " + path + " cannot be read: " + FileErrors.reason(e), e);
        } catch (YAMLException e) {
            // We report only the line number, because the parser's message quotes the file, which may contain secrets.
            String line = e instanceof MarkedYAMLException marked && marked.getProblemMark() != null
                    ? " (line " + (marked.getProblemMark().getLine() + 1) + ")"
                    : "";
            throw CommandException.usage("the file " + path + " is not valid YAML" + line);
        }
    }

    /** Subtracts a node's values from an allowance, and stops with a negative result as soon as a limit is exceeded. */
    private static int count(@Nullable Object node, int depth, int allowance) {
        if (depth > DEEPEST) {
            return -1;
        }
        Iterable<?> children = List.of();
        if (node instanceof Map<?, ?> mapping) {
            children = Iterables.concat(mapping.keySet(), mapping.values());
        } else if (node instanceof Iterable<?> sequence) {
            children = sequence;
        } else if (node instanceof Object[] pair) {
            children = Arrays.asList(pair);
        }
        int left = allowance - 1;
        for (Iterator<?> next = children.iterator(); left >= 0 && next.hasNext(); ) {
            left = count(next.next(), depth + 1, left);
        }
        return left;
    }

    /**
     * Returns the version of Strimzi's API in which the file is written. We have to read the running resource in the
     * same version, because Kubernetes leaves out the fields that a version does not have.
     */
    public String apiVersion() {
        return ofKind("Kafka")
                .map(kafka -> kafka.path("apiVersion").asText())
                .filter(version -> version.matches("kafka\\.strimzi\\.io/v\\w+"))
                .findFirst()
                .orElseThrow(() -> CommandException.usage("with --strimzi, --broker-config takes your whole Kafka"
                        + " resource with Shelfmark's lines added, but " + path + " has no Kafka resource of Strimzi"));
    }

    /** Returns what the file would make of a running resource. Node pools that are not in the file stay as they are. */
    KafkaResource appliedTo(KafkaResource running) {
        Map<String, JsonNode> kafkas = byName("Kafka", running);
        JsonNode kafka = kafkas.get(running.name());
        if (kafka == null) {
            throw CommandException.usage("the brokers belong to " + running + " in the namespace "
                    + running.json().at("/metadata/namespace").asText() + ", but " + path + " does not define it");
        }
        Map<String, JsonNode> pools = new LinkedHashMap<>();
        running.pools().forEach(pool -> pools.put(name(pool), pool));
        byName("KafkaNodePool", running).forEach((name, pool) -> {
            if (pools.containsKey(name) || KafkaResource.isPoolOf(pool, kafka)) {
                pools.put(name, pool);
            }
        });
        return new KafkaResource(kafka, List.copyOf(pools.values()));
    }

    /** Returns the pod of the import's own Job, whose manifest {@code run-job} appends to the operator's file. */
    Optional<JsonNode> importsPod() {
        return Streams.findLast(ofKind("Job")
                        .filter(job -> job.at("/metadata/labels/app.kubernetes.io~1name")
                                .asText()
                                .equals("shelfmark")))
                .map(job -> job.at("/spec/template/spec"));
    }

    private Map<String, JsonNode> byName(String kind, KafkaResource running) {
        String namespace = running.json().at("/metadata/namespace").asText();
        Map<String, JsonNode> found = new LinkedHashMap<>();
        for (JsonNode document : ofKind(kind).toList()) {
            boolean isHere =
                    document.at("/metadata/namespace").asText(namespace).equals(namespace);
            if (isHere && found.put(name(document), document) != null) {
                throw CommandException.usage(path + " defines the " + kind + " " + name(document) + " twice");
            }
        }
        return found;
    }

    private Stream<JsonNode> ofKind(String kind) {
        return documents.stream().filter(document -> isOfKind(document, kind));
    }

    private static boolean isOfKind(JsonNode document, String kind) {
        return document.path("kind").asText().equals(kind);
    }

    static String name(JsonNode resource) {
        return resource.at("/metadata/name").asText();
    }

    /** Returns only the path, because the documents may contain secrets. */
    @Override
    public String toString() {
        return path.toString();
    }
}
