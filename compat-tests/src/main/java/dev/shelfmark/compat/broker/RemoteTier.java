package dev.shelfmark.compat.broker;

import java.nio.file.Path;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;

/** The remote tier's directory, as a test sees it. */
public record RemoteTier(Path directory) {

    private static final Pattern MANIFEST = Pattern.compile("\\d{20}-(.+)\\.rsm-manifest");

    /** The ids of the complete segments of a partition, in Kafka's textual form. */
    Set<String> segments(String topic, Uuid topicId, int partition) {
        return FileTrees.names(directory.resolve(topic + "-" + topicId + "/" + partition)).stream()
                .map(MANIFEST::matcher)
                .filter(Matcher::matches)
                .map(name -> name.group(1))
                .collect(Collectors.toSet());
    }
}
