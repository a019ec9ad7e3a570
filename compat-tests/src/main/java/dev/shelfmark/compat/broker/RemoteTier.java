package dev.shelfmark.compat.broker;

import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;

/** The remote tier's directory, as a test sees it. */
public record RemoteTier(Path directory) {

    /** The ids of the complete segments of a partition, in Kafka's textual form. */
    public Set<String> segments(Uuid topicId, int partition) {
        Path segments = directory.resolve(topicId.toString()).resolve(Integer.toString(partition));
        return FileTrees.names(segments).stream()
                .filter(name -> !name.endsWith(".part"))
                .collect(Collectors.toSet());
    }
}
