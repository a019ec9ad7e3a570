package dev.shelfmark.tool.explain;

import dev.shelfmark.tool.explain.Statement.Situation;
import dev.shelfmark.tool.support.cluster.StaleOffsets;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.util.ArrayList;
import java.util.List;

/** Explains what a topic's settings mean for its tiering. */
final class TopicSettings {

    private TopicSettings() {}

    static List<Statement> explain(TopicInfo topic) {
        List<Statement> statements = new ArrayList<>(List.of(tiering(topic), retention(topic)));
        if (topic.tiered() && topic.allowsUncleanElection()) {
            statements.add(Statement.of(
                    Situation.UNCLEAN_ELECTION_ENABLED,
                    "unclean.leader.election.enable is true. After an unclean election Kafka can delete all earlier tiered"
                            + " segments of a partition, whatever the retention.",
                    commandToSet(topic, "unclean.leader.election.enable=false")));
        }
        return statements;
    }

    private static Statement tiering(TopicInfo topic) {
        if (!topic.tiered() && topic.cleanupPolicy().contains("compact")) {
            return Statement.of(Situation.DISABLED, "OFF: Kafka does not tier compacted topics.");
        }
        if (!topic.tiered()) {
            return Statement.of(
                    Situation.DISABLED,
                    "OFF: remote.storage.enable is false. If the topic has been tiered, run 'shelfmark check' first. "
                            + StaleOffsets.KEEP_LOCAL_RECORDS + ".",
                    commandToSet(topic, "remote.storage.enable=true"));
        }
        if (topic.copyDisabled()) {
            return Statement.of(
                    Situation.PAUSED,
                    "PAUSED: remote.log.copy.disable is true. Segments that are already tiered can still be read.",
                    commandToSet(topic, "remote.log.copy.disable=false"));
        }
        if (topic.copyLagMs() < 0) {
            return Statement.of(Situation.ENABLED, "Enabled. Closed segments wait for remote.copy.lag.bytes.");
        }
        if (topic.copyLagMs() > 0) {
            return Statement.of(
                    Situation.ENABLED,
                    "Enabled. Closed segments wait for remote.copy.lag.ms (" + Formats.duration(topic.copyLagMs())
                            + ").");
        }
        return Statement.of(Situation.ENABLED, "Enabled.");
    }

    private static Statement retention(TopicInfo topic) {
        String text = limits("retention", topic.retentionMs(), topic.retentionBytes());
        if (topic.tiered()) {
            text += "; " + limits("local.retention", topic.localRetentionMs(), topic.localRetentionBytes());
        }
        return Statement.of(Situation.RETENTION_SETTINGS, text + ".");
    }

    private static String limits(String prefix, long ms, long bytes) {
        String time = prefix + ".ms is " + (ms < 0 ? "unlimited" : Formats.duration(ms));
        return bytes < 0 ? time : time + ", " + prefix + ".bytes is " + Formats.bytes(bytes) + " per partition";
    }

    private static String commandToSet(TopicInfo topic, String setting) {
        return "kafka-configs.sh --bootstrap-server ... --alter --topic " + topic.name() + " --add-config " + setting;
    }
}
