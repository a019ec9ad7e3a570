package dev.shelfmark.compat.broker.joins;

import dev.shelfmark.compat.broker.GuideShell;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.TieredTopic;
import java.io.IOException;
import java.util.stream.Collectors;

/** Runs the guides' commands about late leader epochs on a topic's first partition. */
record LateEpochsGuide(TieredTopic topic, KafkaDistribution kafka) {

    LateReplicasGuide cure() {
        return new LateReplicasGuide(shell(), topic.name());
    }

    boolean isLate(int broker) throws IOException {
        return !cure().findLateOn(topic.cluster().broker(broker)).isEmpty();
    }

    long epochsStart(int lateBroker) throws IOException {
        String line = cure().findLateOn(topic.cluster().broker(lateBroker)).get(0);
        return Long.parseLong(line.substring(line.lastIndexOf(' ') + 1));
    }

    /** Whether the brokers' logs prove that the records before an offset had expired or been deleted. */
    boolean allowsDeletionBefore(long offset) throws IOException {
        String logs = topic.cluster().brokers().stream()
                .map(broker -> "'" + broker.log() + "'")
                .collect(Collectors.joining(" "));
        String search = adapted(GuideShell.block("troubleshooting.md", "logStartOffset: 15000"), offset);
        String lines = shell().run(search.replace("server.log*", logs) + " || test $? = 1");
        return lines.contains("Incremented") && !lines.contains("Found");
    }

    void deleteRecordsBefore(long offset) throws IOException {
        shell().run(adapted(GuideShell.block("repair.md", "kafka-delete-records.sh"), offset));
    }

    private String adapted(String commands, long offset) {
        return commands.replaceAll("\\b7\\b", "0")
                .replace("orders", topic.name())
                .replace("15000", Long.toString(offset));
    }

    private GuideShell shell() {
        return new GuideShell(
                topic.cluster(), kafka, topic.cluster().directory().resolve("guide-" + topic.name()));
    }
}
