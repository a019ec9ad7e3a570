package dev.shelfmark.tool.replicas;

import dev.shelfmark.tool.support.console.Shell;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import dev.shelfmark.tool.support.kafka.Replica;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;

/**
 * The steps that save and give up the first records of a partition without a whole replica. The operator takes them,
 * because the last one cannot be undone.
 */
final class GivingUp {

    private final Brokers kafka;
    private final ToolCommands commands;

    GivingUp(Brokers kafka, ToolCommands commands) {
        this.kafka = kafka;
        this.commands = commands;
    }

    List<String> steps(PartitionReplicas partition) {
        OptionalLong firstServed = firstServed(partition);
        if (firstServed.isEmpty()) {
            return List.of(
                    "The leader does not show which of its records are affected. Run 'shelfmark check --probe', and"
                            + " remove any other cause that it reports.",
                    Setback.AGAIN);
        }
        long first = firstServed.getAsLong();
        if (first == partition.start()) {
            return List.of(
                    "The leader still serves its first record, so give up nothing. Start a broker that does not hold"
                            + " the partition, so that it can get a whole replica.",
                    Setback.AGAIN);
        }
        String name = partition.name().toString();
        String selection = " --topic " + Shell.quote(partition.name().topic()) + " --partition "
                + partition.name().partition() + commands.brokerOptions();
        return List.of(
                // Kafka 3.9 does not list the brokers that are down, so the cure cannot wait for them.
                "If another broker is only down, start it and run the cure again before you go on.",
                "Make sure that no segment is missing, and repair any gap first:\nshelfmark check --no-probe --only GAP"
                        + selection,
                "Save offsets " + partition.start() + " to " + (first - 1) + ", which no broker serves, with a broker's"
                        + " settings for the bucket:\nshelfmark dump --broker-config server.properties --to-offset "
                        + (first - 1) + " --isolation-level read_uncommitted --encoding base64" + selection + " > "
                        + Shell.quote(name + ".jsonl"),
                "Check that the file has the records that you expect. An empty file is right only if this lists no"
                        + " segment that begins before offset " + first
                        + ":\nshelfmark segments --state copy_segment_finished --output csv --columns startOffset"
                        + selection,
                "Move each consumer group that is below offset " + first + " to that offset.",
                "Give up the earlier offsets. This cannot be undone:\n"
                        + commands.deleteRecordsBefore(partition.name(), first),
                "Run the cure again, in case another replica is still late.");
    }

    /**
     * No request reveals where a leader's epochs begin. However, it serves no tiered offset before that, so we search
     * between the start of its log and the start of its disk.
     */
    private OptionalLong firstServed(PartitionReplicas partition) {
        Replica leader = new Replica(partition.name(), partition.leader());
        long served = Objects.requireNonNull(kafka.replicas()
                        .ask(Set.of(leader), OffsetKind.LOCAL_START)
                        .get(leader))
                .map(ListOffsetsResultInfo::offset)
                .orElse(-1L);
        if (served < partition.start()) {
            return OptionalLong.empty();
        }
        long refused = partition.start() - 1;
        // The epochs often begin with the disk, so the first attempt is just before it.
        for (long offset = served - 1; offset > refused; offset = refused + (served - refused) / 2) {
            switch (kafka.reads().fetch(partition.id(), offset).result()) {
                // A leader passes a gap only if it has an epoch there.
                case SERVED, PASSED -> served = offset;
                case OUT_OF_RANGE -> refused = offset;
                default -> {
                    return OptionalLong.empty();
                }
            }
        }
        return OptionalLong.of(served);
    }
}
