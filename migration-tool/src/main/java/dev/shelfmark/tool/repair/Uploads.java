package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.cli.console.Human;
import dev.shelfmark.tool.inspect.UploadProgress;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.PartitionLog;
import dev.shelfmark.tool.repair.Kind.Remedy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/** Adds stalled uploads to a partition's findings. {@link UploadProgress} has the rule. */
final class Uploads {

    private final @Nullable Brokers brokers;
    private final Map<TopicIdPartition, PartitionLog> logs;

    /** Asks the brokers, if there are any, for the logs of these partitions. */
    Uploads(@Nullable Brokers brokers, List<PartitionKey> partitions, Topics topics) {
        Set<String> names = partitions.stream()
                .map(key -> Objects.requireNonNull(topics.all().get(key.topicId())))
                .filter(topic -> topic.standing() == Topics.Standing.PRESENT)
                .map(Topics.Topic::name)
                .collect(Collectors.toSet());
        this.brokers = brokers;
        this.logs = brokers == null ? Map.of() : brokers.logs(names);
    }

    /** Returns the findings, with one for a stall in the place of the unfinished uploads that it has left. */
    List<Finding> judge(Evidence evidence, List<Finding> findings) {
        Topics.Standing standing = evidence.topic().standing();
        if ((standing != Topics.Standing.PRESENT && standing != Topics.Standing.ASSUMED)
                || findings.stream().anyMatch(finding -> finding.kind().remedy() == Remedy.RECOVER)) {
            return findings;
        }
        UploadProgress uploads = new UploadProgress(evidence.rows().head(), logs.get(evidence.partition()));
        evidence.rows().all().forEach(uploads::add);
        UploadProgress.Stall stall = uploads.stall(evidence.now(), evidence.options().stalledAfter, brokers)
                .orElse(null);
        if (stall == null) {
            return findings;
        }
        Set<String> attempts = evidence.rows().in(COPY_SEGMENT_STARTED).stream()
                .filter(uploads::awaited)
                .map(row -> TextualId.of(row.segmentId()))
                .collect(Collectors.toSet());
        String left = attempts.size() > 1 ? "; " + Human.count(attempts.size()) + " attempts are unfinished" : "";
        List<Finding> all = new ArrayList<>(findings);
        all.removeIf(finding -> finding.kind() == Kind.DANGLING_COPY && attempts.contains(finding.segmentId()));
        all.add(Finding.of(Kind.STALLED_UPLOAD, evidence.place(), stall.detail() + left + ". " + stall.advice())
                .since(stall.since()));
        return all;
    }
}
