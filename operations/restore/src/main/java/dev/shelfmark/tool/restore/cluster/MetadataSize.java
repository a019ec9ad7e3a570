package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.record.internal.DefaultRecord;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;

/**
 * Computes the size of the new cluster's bootstrap records, which Kafka writes as one batch. Their classes are only in
 * the Kafka installation, so we add up the fields of the records that {@code NodeWriter} builds.
 */
final class MetadataSize {
    /** Kafka's limit for a batch of the metadata log. */
    static final int LIMIT = 8 << 20;

    /** Room for the batch's header, the feature levels and the next producer id. */
    private static final int RESERVED = 2_048;

    /** Room for a SCRAM user's salt and keys, besides its line in the file. */
    private static final int CREDENTIAL = 200;

    /** Each record begins with three one-byte numbers, and ends with an empty list of tagged fields. */
    private static final int FRAME = 4;

    private static final int ID = 16;

    private long bytes = RESERVED;
    private int records = 16;

    private MetadataSize() {}

    /** Fails if Kafka could not write the plan's metadata. */
    static void requireWithinLimit(Plan plan, List<String> scramUsers) {
        long size = of(plan, scramUsers);
        if (size > LIMIT) {
            throw CommandException.refused("the new cluster's metadata would take " + Formats.count(size, "byte")
                            + ", but Kafka's limit is " + Formats.count(LIMIT) + " (" + Formats.bytes(LIMIT)
                            + "), so nothing was changed")
                    .withSteps(List.of("Leave topics out with --exclude, or use a copy of the backup with fewer entries"
                            + " in \"acls\" and \"quotas\", and create the others before clients start."));
        }
    }

    /** Returns the size, or slightly more. */
    static long of(Plan plan, List<String> scramUsers) {
        MetadataSize size = new MetadataSize();
        scramUsers.forEach(line -> size.add(text(line) + CREDENTIAL));
        plan.topics().forEach(size::add);
        for (SettingsBackup.Acl acl : plan.acls()) {
            size.add(ID + 4 + text(acl.resourceName()) + text(acl.principal()) + text(acl.host()));
        }
        for (SettingsBackup.Quota quota : plan.quotas()) {
            int entity = 1;
            for (Map.Entry<String, @Nullable String> part : quota.entity().entrySet()) {
                entity += text(part.getKey()) + text(part.getValue()) + 1;
            }
            for (String key : quota.values().keySet()) {
                size.add(entity + text(key) + Double.BYTES + 1);
            }
        }
        return size.bytes;
    }

    private void add(Plan.Topic topic) {
        add(text(topic.name()) + ID);
        topic.config().forEach((key, value) -> add(1 + text(topic.name()) + text(key) + text(value)));
        for (Plan.Partition partition : topic.partitions()) {
            // Each replica is in the lists of replicas, of in-sync replicas and of directories. Two more lists are
            // empty.
            int replicas = partition.replicas().size();
            add(ID + 4 * Integer.BYTES + 3 * length(replicas) + 2 + replicas * (2 * Integer.BYTES + ID));
        }
    }

    private void add(int fieldBytes) {
        bytes += DefaultRecord.sizeInBytes(records++, 0, -1, FRAME + fieldBytes, Record.EMPTY_HEADERS);
    }

    private static int text(@Nullable String value) {
        int size = value == null ? 0 : Utils.utf8Length(value);
        return length(size) + size;
    }

    private static int length(int elements) {
        return ByteUtils.sizeOfUnsignedVarint(elements + 1);
    }
}
