package dev.shelfmark.compat.broker;

import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.TopicPartition;

/** A partition's directory on one broker's disk. It exists only while the broker has a replica. */
public record LocalLog(Path directory) {

    private static final String SUFFIX = ".log";

    /** The partition's files on this broker. */
    public static LocalLog of(Broker broker, TopicPartition partition) {
        return new LocalLog(broker.data().resolve(partition.topic() + "-" + partition.partition()));
    }

    /** The base offsets of the segments that are not marked for deletion, ascending. */
    public List<Long> baseOffsets() {
        return FileTrees.names(directory).stream()
                .filter(name -> name.endsWith(SUFFIX))
                .map(name -> Long.parseLong(name.substring(0, name.length() - SUFFIX.length())))
                .toList();
    }
}
