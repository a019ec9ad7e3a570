package dev.shelfmark.tool.bucket;

import dev.shelfmark.store.TextualId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A layout that the operator describes by a pattern for keys and a list of files. */
public final class PatternLayout implements ObjectLayout {

    private static final Pattern PLACEHOLDER = Pattern.compile("\\{([^}]*)}");
    private static final Map<String, String> REGEX = new TreeMap<>(Map.of(
            "topic", "[^/]+",
            "topicId", "[A-Za-z0-9_-]{22}",
            "partition", "[0-9]+",
            "offset", "[0-9]+",
            "segmentId", "[A-Za-z0-9_-]{22}",
            "file", "[A-Za-z0-9._-]+"));

    private final String pattern;
    private final List<String> files;
    private final Pattern regex;

    /**
     * Creates a layout.
     *
     * @param pattern an object's key after the prefix, with the placeholders {@code {topic}}, {@code {topicId}},
     *     {@code {partition}}, {@code {offset}} (20 digits), {@code {segmentId}} and {@code {file}}
     * @param files the values of {@code {file}} in a complete segment
     * @throws IllegalArgumentException if the pattern has an unknown placeholder or lacks {@code {segmentId}}
     */
    public PatternLayout(String pattern, List<String> files) {
        this.pattern = pattern;
        this.files = List.copyOf(files);
        StringBuilder text = new StringBuilder();
        Matcher placeholders = PLACEHOLDER.matcher(pattern);
        List<String> seen = new ArrayList<>();
        int at = 0;
        while (placeholders.find()) {
            String name = placeholders.group(1);
            String part = REGEX.get(name);
            if (part == null) {
                throw new IllegalArgumentException(
                        "'" + pattern + "' has the unknown placeholder {" + name + "}; there are " + REGEX.keySet());
            }
            text.append(Pattern.quote(pattern.substring(at, placeholders.start())));
            text.append(seen.contains(name) ? "\\k<" + name + ">" : "(?<" + name + ">" + part + ")");
            seen.add(name);
            at = placeholders.end();
        }
        text.append(Pattern.quote(pattern.substring(at))).append('$');
        if (!seen.contains("segmentId")) {
            throw new IllegalArgumentException("'" + pattern + "' does not name the segment: it needs {segmentId}");
        }
        if (!seen.contains("file") && files.size() > 1) {
            throw new IllegalArgumentException(
                    "'" + pattern + "' has no {file}, so that a segment has one object only, but files are " + files);
        }
        this.regex = Pattern.compile(text.toString());
    }

    @Override
    public String description() {
        return pattern;
    }

    @Override
    public List<String> files() {
        return files;
    }

    @Override
    public List<String> keys(
            String prefix, String topic, UUID topicId, int partition, long startOffset, UUID segmentId) {
        String common = pattern.replace("{topic}", topic)
                .replace("{topicId}", TextualId.of(topicId))
                .replace("{partition}", Integer.toString(partition))
                .replace("{offset}", Keys.offset(startOffset))
                .replace("{segmentId}", TextualId.of(segmentId));
        return files.stream()
                .map(file -> prefix + common.replace("{file}", file))
                .toList();
    }

    @Override
    public Optional<ParsedKey> parse(String key) {
        Matcher matcher = regex.matcher(key);
        if (!matcher.find()) {
            return Optional.empty();
        }
        try {
            return Optional.of(new ParsedKey(
                    TextualId.parse(matcher.group("segmentId")),
                    pattern.contains("{topicId}") ? TextualId.parse(matcher.group("topicId")) : null,
                    pattern.contains("{file}") ? matcher.group("file") : ""));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
