package dev.shelfmark.compat.outages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.servers.ChildProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Runs kcat on a topic's first partition. Unlike the Java consumer, it gives up a seek at the first error. */
final class Kcat {

    private static final Duration LIMIT = Duration.ofSeconds(90);

    private Kcat() {}

    /** Returns the offsets of all records that a consumer gets from the beginning. */
    static List<Long> read(TieredTopic topic, String isolation) {
        return consume(topic, "-o", "beginning", "-X", "isolation.level=" + isolation);
    }

    /** Returns the offset of the first record that a consumer gets after a seek by time. */
    static long seek(TieredTopic topic, long timestamp) {
        return consume(topic, "-o", "s@" + timestamp, "-c", "1").get(0);
    }

    private static List<Long> consume(TieredTopic topic, String... options) {
        List<String> command = new ArrayList<>(List.of("kcat", "-C", "-e", "-q", "-f", "%o\\n"));
        command.addAll(List.of("-b", topic.cluster().bootstrapServers(), "-t", topic.name(), "-p", "0"));
        command.addAll(List.of("-X", "auto.offset.reset=error", "-m", "30"));
        command.addAll(List.of(options));
        ChildProcess kcat = ChildProcess.start(
                "kcat", command, topic.cluster().directory().resolve("kcat-" + UUID.randomUUID() + ".log"), true);
        assertThat(kcat.awaitExit(LIMIT)).as(kcat::output).isZero();
        assertThat(kcat.output().lines()).as("only offsets").isNotEmpty().allMatch(line -> line.matches("\\d+"));
        return kcat.output().lines().map(Long::valueOf).toList();
    }
}
