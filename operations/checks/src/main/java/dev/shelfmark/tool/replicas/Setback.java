package dev.shelfmark.tool.replicas;

import dev.shelfmark.tool.support.cluster.ReplicaState.Kind;
import dev.shelfmark.tool.support.console.Formats;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/**
 * Why the cure cannot finish a partition.
 *
 * @param steps what the operator can do. Partitions with the same steps are reported together
 * @param commands make the command lines of the first steps, one for each step, for all those partitions
 */
record Setback(
        PartitionReplicas partition,
        String cause,
        List<String> steps,
        List<BiFunction<ToolCommands, List<PartitionReplicas>, String>> commands) {

    static final String AGAIN = "Run the cure again.";

    Setback(PartitionReplicas partition, String cause, List<String> steps) {
        this(partition, cause, steps, List.of());
    }

    /** Describes a step that is {@linkplain CureStep#isLeftToOperator left to the operator}. */
    static Setback of(PartitionReplicas partition) {
        return switch (partition.need()) {
            case CANCELLATION ->
                new Setback(
                        partition,
                        "a reassignment is moving it onto a late replica, and may remove the whole ones when it"
                                + " finishes",
                        List.of(
                                "Pause the tool that started the reassignment, and cancel it at once with both commands:",
                                "Do not repeat the reassignment until all of its brokers can read the bucket, and no"
                                        + " replica is late.",
                                AGAIN),
                        List.of(ToolCommands::cancelReassignments));
            case UNCORDONING -> cordoned(partition, "", "Lift");
            case END_OF_REASSIGNMENT ->
                new Setback(
                        partition,
                        "a reassignment that the cure did not start is in progress",
                        List.of("Wait for the reassignment, or cancel it.", AGAIN));
            case ANOTHER_BROKER -> withoutSpare(partition);
            // Its steps need offsets that only reading can find, so GivingUp adds them.
            case GIVING_UP -> new Setback(partition, "no replica is whole", List.of());
            default ->
                down(partition)
                        .orElseGet(() -> new Setback(
                                partition,
                                partition.awaited().stream()
                                        .map(broker -> whyAwaited(partition, broker))
                                        .collect(Collectors.joining(", and ")),
                                List.of("Bring those replicas back in sync.", AGAIN)));
        };
    }

    private static Setback withoutSpare(PartitionReplicas partition) {
        String cause = "fewer than min.insync.replicas would remain";
        String step = "another broker, or lower the topic's min.insync.replicas if its owners accept the risk.";
        if (partition.hasNoWholeReplica()) {
            cause = "no replica is whole, although a new one might become so";
            step = brokers(partition.otherBrokers()) + ". Remove a broker that is gone for good with"
                    + " 'kafka-cluster.sh unregister'.";
        }
        return new Setback(
                partition,
                cause + ", and no other broker can take a replica",
                List.of("Start or uncordon " + step, AGAIN));
    }

    private static String whyAwaited(PartitionReplicas partition, int broker) {
        return partition.is(Kind.UNEXAMINED, broker)
                ? "broker " + broker + " was not examined, because "
                        + partition.state(broker).why()
                : "broker " + broker + " is out of sync";
    }

    /** Only the operator can know whether a broker will return. */
    private static Optional<Setback> down(PartitionReplicas partition) {
        List<Integer> down = partition.brokersThat(partition::isDown);
        if (down.isEmpty()) {
            return Optional.empty();
        }
        String cause = brokersAre(down) + " down or not answering";
        String start = "Start " + brokers(down) + ". If that is impossible for good, ";
        if (partition.is(Kind.UNEXAMINED, partition.leader())) {
            String loss =
                    "and no replica that is in sync remains, an unclean election with kafka-leader-election.sh gives"
                            + " up the newest records. Without any replica, follow docs/guides/restore.md.";
            return Optional.of(new Setback(partition, cause + ", and no leader answers", List.of(start + loss, AGAIN)));
        }
        if (partition.withoutDownBrokers().stream().anyMatch(partition.cordoned()::contains)) {
            return Optional.of(cordoned(partition, cause + ", and ", start + "lift"));
        }
        return Optional.of(new Setback(
                partition,
                cause
                        + (partition.replicasThat(partition::canLead).isEmpty()
                                ? ", and may hold the only whole replica"
                                : ""),
                List.of(
                        start + "reassign the replicas, for example with:",
                        "Run the cure again. Afterwards, add replicas to each partition whose list has become shorter."),
                List.of(ToolCommands::replaceDownBrokers)));
    }

    private static Setback cordoned(PartitionReplicas partition, String otherCause, String lift) {
        return new Setback(
                partition,
                otherCause + brokersAre(partition.brokersThat(partition.cordoned()::contains))
                        + " cordoned, so Kafka refuses the reassignments that the partition needs",
                List.of(lift + " the cordon until the cure has finished:", AGAIN),
                List.of(ToolCommands::uncordon));
    }

    static String brokers(List<Integer> ids) {
        return (ids.size() == 1 ? "broker " : "brokers ") + Formats.some(ids, ids.size());
    }

    private static String brokersAre(List<Integer> ids) {
        return brokers(ids) + (ids.size() == 1 ? " is" : " are");
    }

    /** Among the brokers that are down, the controller refuses those that are cordoned or no longer registered. */
    static Setback refused(PartitionReplicas partition, String why) {
        return down(partition).orElseGet(() -> new Setback(partition, why, List.of("Remove that cause.", AGAIN)));
    }

    static Setback vanished(PartitionReplicas partition) {
        return new Setback(partition, "the brokers say that its topic was deleted", List.of(AGAIN));
    }

    static Setback movedStart(PartitionReplicas partition) {
        return new Setback(
                partition,
                "the log start offset has moved from " + partition.saved().unservedStart() + " to " + partition.start()
                        + " since before the election",
                List.of(
                        "If neither retention nor kafka-delete-records.sh explains that, a late leader has given up"
                                + " those records. Then copy the partition's objects at once, and follow"
                                + " docs/guides/troubleshooting.md#a-late-leader-has-deleted-records.",
                        "Run the cure again, which goes on from the new offset."));
    }

    static Setback notServed(PartitionReplicas partition, long offset, String why) {
        return new Setback(
                partition,
                "broker " + partition.leader() + " leads, but does not serve offset " + offset + " (" + why
                        + "), so no replica was removed",
                List.of("Run 'shelfmark check --probe', and remove the cause that it reports.", AGAIN));
    }

    /** The leader lacks the first records, which a late replica may still have on its disk. */
    static Setback passed(PartitionReplicas partition, long offset, long first) {
        String save = "Save the records at once, by copying the folder " + partition.name() + " from the disk of "
                + brokers(partition.late())
                + " while Kafka keeps running. 'kafka-dump-log.sh --print-data-log --files FILE'"
                + " then prints the records of a copied .log file. This shows which log directory has the folder:";
        String giveUp = "Run 'shelfmark check', and repair what it reports. If that does not bring back the records of "
                + partition.name() + " before offset " + first
                + ", check your copy, and then give up their offsets. This"
                + " deletes the records from every disk, and cannot be undone:";
        return new Setback(
                partition,
                notServed(
                                partition,
                                offset,
                                "it returns offset " + first + ", and a late replica's disk may have earlier ones")
                        .cause(),
                List.of(save, giveUp, AGAIN),
                List.of(
                        (commands, same) -> commands.describeLogDirectories(partition.name(), partition.late()),
                        (commands, same) -> commands.deleteRecordsBefore(partition.name(), first)));
    }

    /** Describes a new replica that has not become whole, and that the cure has removed again. */
    static Setback failedJoin(PartitionReplicas partition, int broker) {
        String replica = "the new replica on broker " + broker;
        String removed = ", so it was removed again";
        if (partition.hasNoWholeReplica()) {
            return new Setback(partition, "no replica is whole, nor did " + replica + " become so", List.of());
        }
        if (partition.isInSync(broker)) {
            return new Setback(
                    partition,
                    replica + " has caught up, but is late again" + removed,
                    List.of(
                            "Search that broker's log for 'Error building remote log auxiliary state'. If you find it,"
                                    + " correct the broker's access to the bucket.",
                            "Otherwise, it has copied the epochs of a segment that a late leader uploaded. Wait until a"
                                    + " newer segment has left the leader's disk (docs/guides/late-replicas.md#if-the-cure-stops).",
                            AGAIN));
        }
        String what = partition.is(Kind.LATE, broker)
                ? " has not read its leader epochs from the bucket"
                : " has not begun to join";
        return new Setback(
                partition,
                replica + what + " within " + Formats.duration(NewReplicas.STALL.toMillis()) + removed,
                List.of(
                        "Search that broker's log for 'Error building remote log auxiliary state', which has the cause.",
                        "Correct it. Before you restart the broker, make sure that it leads no partition for which"
                                + " 'shelfmark replicas' lists a late replica that is in sync.",
                        "Run the cure again, which adds the replica back. Until then, stop no other broker."));
    }

    static Setback standstill(PartitionReplicas partition) {
        return new Setback(
                partition,
                "it still needs " + partition.need().label() + ", but nothing has changed for "
                        + Formats.duration(Cure.STANDSTILL.toMillis()),
                List.of(
                        "Look at the logs of its brokers and of the controller, and at any replication throttle. Cancel"
                                + " a reassignment that cannot finish.",
                        AGAIN));
    }
}
