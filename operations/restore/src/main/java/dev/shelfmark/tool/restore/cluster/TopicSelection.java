package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.common.internals.Topic;

/**
 * Decides which topics belong to the lost cluster. A bucket may also hold the leftovers of deleted topics, and the topics
 * of other clusters, and only the backup and the times of the uploads tell them apart.
 */
final class TopicSelection {
    /** We assume that a partition number this high comes from a stray object in the bucket rather than from Kafka. */
    static final int MAX_PARTITIONS = 100_000;

    private final LostTopics lost;
    private final Choices choices;
    private final Remarks remarks;
    private final List<LostTopic> chosen = new ArrayList<>();
    private final List<LostTopic> undecided = new ArrayList<>();

    TopicSelection(LostTopics lost, Choices choices, Remarks remarks) {
        this.lost = lost;
        this.choices = choices;
        this.remarks = remarks;
    }

    /** Returns the topics to restore, in the order of their names. */
    List<LostTopic> choose() {
        requireKnown("--exclude", choices.excluded);
        requireKnown("--include", choices.included);
        Map<String, List<LostTopic>> byName = new TreeMap<>();
        for (LostTopic topic : lost.all()) {
            if (topic.isAmong(choices.excluded)) {
                remarks.note("topics left out by --exclude", topic.toString());
            } else if (topic.saved == null && !topic.hasSegments() && !topic.lacksFirstSegments()) {
                remarks.note(
                        "topics left out, because they have no segments and are not in the backup", topic.toString());
            } else {
                byName.computeIfAbsent(topic.name, name -> new ArrayList<>()).add(topic);
            }
        }
        boolean isShared = lost.all().stream().anyMatch(this::isOfAnotherCluster);
        byName.values().forEach(namesakes -> chooseAmong(namesakes, isShared));
        chosen.forEach(TopicSelection::requireAllowed);
        if (!choices.trustBackup) {
            remarks.stop(
                    "The backup may date from after the loss, because it lacks offsets that these topics had tiered by then",
                    shortenedInBackup(),
                    "Use an earlier backup (docs/guides/backup.md#choose-a-backup). If you have none, or know another"
                            + " cause, such as an unclean election, a timer whose clock was ahead, or a leader that did not"
                            + " answer the backup, add:\n"
                            + BackupChoice.TRUST);
        }
        remarks.stop(
                "These topics have segments, but may be deleted topics or another cluster's",
                undecided,
                "Name the ids of those that the lost cluster had at the end in --include, and leave the others out,"
                        + " which keeps their objects. To leave them all out, add:\n--exclude="
                        + undecided.stream().map(topic -> topic.id).collect(Collectors.joining(",")));
        return chosen;
    }

    /** Disks that were formatted again with the old cluster id leave a backup with none of the old topics' ids. */
    private List<LostTopic> shortenedInBackup() {
        boolean knowsAny = lost.all().stream().anyMatch(topic -> topic.saved != null && topic.hasSegments());
        return lost.all().stream()
                .filter(topic -> !topic.isAmong(choices.excluded))
                .filter(topic -> topic.isSavedShorterThanTiered
                        || (!knowsAny && predatesBackup(topic) && !topic.isAmong(choices.included)))
                .toList();
    }

    private void requireKnown(String option, Set<String> namesOrIds) {
        Set<String> unknown = new TreeSet<>(namesOrIds);
        lost.all().forEach(topic -> unknown.removeAll(List.of(topic.name, topic.id)));
        if (!unknown.isEmpty()) {
            throw CommandException.usage(option + ": the cluster has no topic " + Formats.some(unknown));
        }
    }

    /** Whether a topic that the backup lacks was uploading both before and after the backup. */
    private boolean isOfAnotherCluster(LostTopic topic) {
        return predatesBackup(topic)
                && topic.uploadsMs().getMax() >= lost.backup().takenAtMs()
                && !topic.isAmong(choices.included);
    }

    private boolean predatesBackup(LostTopic topic) {
        return topic.saved == null
                && lost.hasBackup()
                && topic.uploadsMs().getMin() < lost.backup().takenAtMs();
    }

    /** Chooses at most one of the topics that have the same name. */
    private void chooseAmong(List<LostTopic> namesakes, boolean isShared) {
        LostTopic best = namesakes.stream()
                .max(Comparator.<LostTopic, Boolean>comparing(this::isIncludedById)
                        .thenComparing(topic -> topic.saved != null)
                        .thenComparingLong(topic -> topic.uploadsMs().getMax()))
                .orElseThrow();
        List<LostTopic> others =
                namesakes.stream().filter(other -> !other.equals(best)).toList();
        if (best.saved == null && !best.isAmong(choices.included)) {
            // Topics that uploaded at the same time belong to two clusters, and we cannot tell which is ours.
            boolean overlaps = others.stream()
                    .anyMatch(other ->
                            other.uploadsMs().getMax() >= best.uploadsMs().getMin());
            if (overlaps || isShared || predatesBackup(best)) {
                undecided.addAll(namesakes);
                return;
            }
        }
        chosen.add(best);
        for (LostTopic other : others) {
            if (isIncludedById(other)) {
                throw CommandException.usage("--include: " + best + " and " + other + " have the same name");
            }
            if (best.saved != null && !isIncludedById(best) && mayHaveReplaced(other, best)) {
                undecided.add(other);
            } else {
                remarks.note("topics left out, because the lost cluster had another of that name", other.toString());
            }
        }
    }

    private boolean isIncludedById(LostTopic topic) {
        return choices.included.contains(topic.id);
    }

    /** A successor of a saved topic must have begun after the backup, and after the saved topic's last upload. */
    private boolean mayHaveReplaced(LostTopic successor, LostTopic saved) {
        return successor.hasSegments()
                && !predatesBackup(successor)
                && successor.uploadsMs().getMin() > saved.uploadsMs().getMax();
    }

    private static void requireAllowed(LostTopic topic) {
        if (!Topic.isValid(topic.name) || Topic.isInternal(topic.name) || topic.knownPartitions() > MAX_PARTITIONS) {
            throw CommandException.refused(
                    "the topic " + topic + " has a name or a partition that Kafka does not allow;"
                            + " give a --settings-backup that names it, or add --exclude=" + topic.id);
        }
    }
}
