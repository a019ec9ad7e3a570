package dev.shelfmark.tool.bucket;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** A layout that {@code --layout} chooses by name. */
final class NamedLayout implements ObjectLayout {

    private final SegmentLayout layout;

    NamedLayout(SegmentLayout layout) {
        this.layout = layout;
    }

    @Override
    public String description() {
        return "'" + layout.name() + "'";
    }

    @Override
    public List<String> files() {
        return layout.required().stream().sorted().toList();
    }

    @Override
    public List<String> keys(
            String prefix, String topic, UUID topicId, int partition, long startOffset, UUID segmentId) {
        return layout.keys(prefix, topic, topicId, partition, startOffset, segmentId);
    }

    @Override
    public Optional<ParsedKey> parse(String key) {
        return layout.parse(key)
                .map(name ->
                        new ParsedKey(name.segment().segmentId(), name.segment().topicId(), name.file()));
    }
}
