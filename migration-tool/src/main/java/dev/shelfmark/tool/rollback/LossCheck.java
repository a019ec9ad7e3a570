package dev.shelfmark.tool.rollback;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.tool.migrate.comparison.ReadHole;
import dev.shelfmark.tool.migrate.preflight.HiddenTopics;
import dev.shelfmark.tool.migrate.preflight.MissingOffsets;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacles;
import dev.shelfmark.tool.storage.bucket.BucketOptions;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.groups.SkipOption;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;

/** Finds what would make Kafka's own manager lose records, and stops the rollback unless the operator has accepted that. */
final class LossCheck {
    static final String OPTION = "--accept-data-loss";

    /** What the catalogue's segments say before the export, if the retirement is carried out. */
    record Forecast(List<Obstacle> losses, CopyRetirement retirement) {}

    private final Migration run;
    private final Optional<BucketOptions> bucket;
    private final boolean isAccepted;
    private final GapGuard gaps;
    private final Set<Obstacle> told = new HashSet<>();

    LossCheck(Migration run, Optional<BucketOptions> bucket, boolean isAccepted, SkipOption skipping) {
        this.run = run;
        this.bucket = bucket;
        this.isAccepted = isAccepted;
        this.gaps = new GapGuard(run, skipping);
    }

    GapGuard gaps() {
        return gaps;
    }

    /** Reads the whole catalogue, and changes nothing. */
    Forecast beforeExport() {
        return forecast(run.store(), () -> {}, bucket, retirementAdvice());
    }

    /** Judges a copy of the metadata topic, whose second copies only the plugin still hides from retention. */
    List<Obstacle> beforeRemoval(TopicCopy topic) {
        String raised = "Add " + OPTION + " if you have already raised the limit for these second copies";
        topic.catchUp();
        return forecast(topic.store(), topic::catchUp, Optional.empty(), raised).losses();
    }

    private Forecast forecast(
            CatalogueStore store, Runnable catchUp, Optional<BucketOptions> objects, String otherCure) {
        run.progress().line("looking for segments that would make Kafka's own manager lose records");
        CountedSegments counted = new CountedSegments(run, store);
        Map<Uuid, TopicInfo> topics = run.kafka().topics();
        List<TopicIdPartition> all = counted.partitions(topics);
        List<TopicIdPartition> tiered =
                all.stream().filter(each -> isTiered(each, topics)).toList();
        RevivedRows revived = new RevivedRows(
                run,
                counted,
                tiered.stream()
                        .filter(each -> EarlyExpiry.isLimited(topics.get(each.topicId())))
                        .toList());
        EarlierLogs earlierLogs = new EarlierLogs(run, tiered);
        OverlapSearch search = new OverlapSearch();
        counted.readEach(tiered, (partition, segments) -> {
            earlierLogs.add(partition, segments);
            revived.add(partition, segments);
            search.add(partition, segments);
        });

        List<Obstacle> found = new ArrayList<>();
        hiddenTopics(all, topics).ifPresent(found::add);
        earlierLogs.obstacle().ifPresent(found::add);
        // By default, that is four of Kafka's retention cycles.
        revived.await(isAccepted ? Duration.ZERO : run.options().deadline().multipliedBy(2), catchUp)
                .ifPresent(found::add);
        List<Overlap> overlaps = search.finish(run.kafka());
        CopyRetirement retirement = new CopyRetirement(run, overlaps, objects);
        found.addAll(new EarlyExpiry(run, counted).find(overlaps, retirement.planned(), topics, otherCure));
        return new Forecast(found, retirement);
    }

    static boolean isTiered(TopicIdPartition partition, Map<Uuid, TopicInfo> topics) {
        TopicInfo topic = topics.get(partition.topicId());
        return topic != null && topic.tiered();
    }

    private Optional<Obstacle> hiddenTopics(List<TopicIdPartition> partitions, Map<Uuid, TopicInfo> topics) {
        Map<Uuid, String> unlisted = new HashMap<>();
        partitions.forEach(partition -> unlisted.put(partition.topicId(), partition.topic()));
        unlisted.keySet().removeAll(topics.keySet());
        Set<String> hidden = HiddenTopics.among(run, unlisted);
        return hidden.isEmpty()
                ? Optional.empty()
                : Optional.of(Obstacle.error(
                        Obstacle.Kind.HIDDEN_TOPICS,
                        "this login may not describe " + Obstacles.some(hidden)
                                + ", so it is unknown whether Kafka's own manager would keep their tiered records",
                        "If these topics were deleted, add " + OPTION
                                + ". Otherwise, use a login that may describe them. " + Acls.ADVICE));
    }

    /**
     * Stops the rollback if what has been exported loses records. Brokers may have added second copies since the
     * retirement, and only a new export can leave these out. Expired rows are not judged again, because deletions pause
     * with the uploads. The gaps and groups are, because the operator may have taken hours to confirm.
     */
    void requireSafeExport(OverlapSearch search, List<ReadHole> holes) {
        Map<Uuid, TopicInfo> topics = run.kafka().topics();
        List<Obstacle> found = new ArrayList<>(new EarlyExpiry(run, new CountedSegments(run, run.store()))
                .find(search.finish(run.kafka()), Set.of(), topics, retirementAdvice()));
        HiddenOffsets.find(
                        run.kafka(),
                        holes.stream()
                                .filter(hole -> isTiered(hole.partition(), topics))
                                .toList(),
                        retirementAdvice() + ", or stay with the catalogue until these records have expired.")
                .ifPresent(found::add);
        require(found);
        gaps.requirePassed(MissingOffsets.find(run, () -> {}, run.kafka()));
    }

    private String retirementAdvice() {
        return bucket.isPresent()
                ? "Run the command again, which retires new second copies if 'shelfmark check' finds their segments intact"
                : "Add the bucket with --bucket, so that the command can retire the second copies";
    }

    /** Returns a loss as it is, or as a warning if the operator has accepted it. */
    Obstacle asObstacle(Obstacle loss) {
        return isAccepted && loss.blocks()
                ? Obstacle.warning(loss.kind(), loss.problem(), "You have accepted this with " + OPTION)
                : loss;
    }

    /** Fails if there is a loss that blocks and has not been accepted. Prints each of the others once. */
    void require(List<Obstacle> found) {
        List<Obstacle> judged = found.stream().map(this::asObstacle).toList();
        judged.stream()
                .filter(each -> !each.blocks() && told.add(each))
                .forEach(each -> run.progress().warning(each.text()));
        List<Obstacle> losses = judged.stream().filter(Obstacle::blocks).toList();
        if (losses.isEmpty()) {
            return;
        }
        run.progress().note("in an emergency, " + OPTION + " continues in spite of what follows");
        Obstacles.stopWithSteps(
                losses, "Kafka's own manager would lose records, as the errors above explain", run.progress());
    }
}
