package dev.shelfmark.jdbc.cluster;

import dev.shelfmark.jdbc.partition.Rows;
import dev.shelfmark.jdbc.partition.StateCodes;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.store.cluster.RepairLock;
import java.sql.Array;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts brokers' statuses and registrations, and the repair lock, to and from columns.
 *
 * <p>An empty array is stored as null, so that an ordinary poll does not make the driver load its classes for arrays.
 */
final class CoordinationColumns {

    private static final String PAUSE = "pause_";
    private static final String REFUSAL = "refusal_";
    private static final String QUARANTINE = "quarantine_";
    private static final String LOCK_PREFIX = "repair_lock_";

    private CoordinationColumns() {}

    static Map<String, @Nullable Object> of(BrokerStatus status) {
        Map<String, @Nullable Object> columns = new LinkedHashMap<>();
        columns.put("status_catalogue_id", status.catalogueId());
        columns.put("beat", status.beat());
        putRefusal(columns, PAUSE, status.pause());
        putPartitions(columns, QUARANTINE, status.quarantine().partitions());
        columns.put("quarantine_omitted", status.quarantine().omitted());
        columns.put("acknowledged_repair_lock", status.quarantine().acknowledgedLock());
        return columns;
    }

    static Map<String, @Nullable Object> of(BrokerRegistration registration) {
        Map<String, @Nullable Object> columns = new LinkedHashMap<>();
        columns.put("registration_state", StateCodes.word(registration.state()));
        columns.put("registered_process", registration.process());
        columns.put("directory_id", registration.directoryId());
        columns.put("asked_by", registration.askedBy());
        ProcessRefusal notice = registration.refusal();
        columns.put("refusal_process", notice == null ? null : notice.process());
        columns.put("refusal_at", notice == null ? null : notice.at().atOffset(ZoneOffset.UTC));
        putRefusal(columns, REFUSAL, notice == null ? null : notice.refusal());
        return columns;
    }

    static Map<String, @Nullable Object> ofRepairLock(List<QuarantinedPartition> partitions) {
        Map<String, @Nullable Object> columns = new LinkedHashMap<>();
        putPartitions(columns, LOCK_PREFIX, partitions);
        return columns;
    }

    private static void putRefusal(Map<String, @Nullable Object> columns, String prefix, @Nullable Refusal refusal) {
        columns.put(prefix + "kind", refusal == null ? null : StateCodes.word(refusal.kind()));
        columns.put(prefix + "catalogue_id", refusal == null ? null : refusal.catalogueId());
        columns.put(prefix + "seen_ids", refusal == null ? null : array(refusal.seenIds(), id -> id, String[]::new));
        columns.put(prefix + "reason", refusal == null ? null : refusal.reason());
    }

    private static void putPartitions(
            Map<String, @Nullable Object> columns, String prefix, List<QuarantinedPartition> partitions) {
        List<PartitionKey> keys =
                partitions.stream().map(QuarantinedPartition::key).toList();
        List<Quarantine> quarantines =
                partitions.stream().map(QuarantinedPartition::quarantine).toList();
        columns.put(prefix + "topic_ids", array(keys, PartitionKey::topicId, UUID[]::new));
        columns.put(prefix + "partitions", array(keys, PartitionKey::partition, Integer[]::new));
        columns.put(prefix + "topic_names", array(partitions, QuarantinedPartition::topicName, String[]::new));
        columns.put(prefix + "causes", array(quarantines, each -> StateCodes.word(each.cause()), String[]::new));
        columns.put(prefix + "required_versions", array(quarantines, Quarantine::requiredVersion, Long[]::new));
    }

    private static <T, E> @Nullable Object array(Collection<T> values, Function<T, E> element, IntFunction<E[]> type) {
        return values.isEmpty() ? null : values.stream().map(element).toArray(type);
    }

    static BrokerStatus readStatus(String clusterId, ResultSet row) throws SQLException {
        return new BrokerStatus(
                row.getString("status_catalogue_id"),
                row.getLong("beat"),
                readRefusal(row, PAUSE),
                new QuarantineNotice(
                        readPartitions(clusterId, row, QUARANTINE),
                        row.getInt("quarantine_omitted"),
                        row.getLong("acknowledged_repair_lock")));
    }

    static BrokerRegistration readRegistration(ResultSet row) throws SQLException {
        Refusal refusal = readRefusal(row, REFUSAL);
        return new BrokerRegistration(
                StateCodes.constant(
                        BrokerRegistration.State.class, "state of a registration", row.getString("registration_state")),
                row.getString("registered_process"),
                row.getString("directory_id"),
                row.getString("asked_by"),
                refusal == null
                        ? null
                        : new ProcessRefusal(
                                row.getString("refusal_process"), Rows.instant(row, "refusal_at"), refusal));
    }

    static RepairLock readRepairLock(String clusterId, ResultSet row) throws SQLException {
        return new RepairLock(row.getLong("repair_lock_revision"), readPartitions(clusterId, row, LOCK_PREFIX));
    }

    private static @Nullable Refusal readRefusal(ResultSet row, String prefix) throws SQLException {
        String kind = row.getString(prefix + "kind");
        if (kind == null) {
            return null;
        }
        return new Refusal(
                StateCodes.constant(Refusal.Kind.class, "kind of refusal", kind),
                row.getString(prefix + "catalogue_id"),
                Set.copyOf(readList(row, prefix + "seen_ids", String.class)),
                row.getString(prefix + "reason"));
    }

    private static List<QuarantinedPartition> readPartitions(String clusterId, ResultSet row, String prefix)
            throws SQLException {
        List<UUID> topicIds = readList(row, prefix + "topic_ids", UUID.class);
        List<Integer> numbers = readList(row, prefix + "partitions", Integer.class);
        List<String> names = readList(row, prefix + "topic_names", String.class);
        List<String> causes = readList(row, prefix + "causes", String.class);
        List<Long> required = readList(row, prefix + "required_versions", Long.class);

        if (Stream.of(numbers, names, causes, required).anyMatch(list -> list.size() != topicIds.size())) {
            throw new StoreException.Corrupt(
                    "the arrays " + prefix + "* of cluster " + clusterId + " differ in length", null);
        }
        List<QuarantinedPartition> partitions = new ArrayList<>();
        for (int i = 0; i < topicIds.size(); i++) {
            Quarantine.Cause cause =
                    StateCodes.constant(Quarantine.Cause.class, "cause of a quarantine", causes.get(i));
            partitions.add(new QuarantinedPartition(
                    new PartitionKey(clusterId, topicIds.get(i), numbers.get(i)),
                    names.get(i),
                    new Quarantine(cause, required.get(i))));
        }
        return partitions;
    }

    private static <E> List<E> readList(ResultSet row, String column, Class<E> type) throws SQLException {
        Array array = row.getArray(column);
        if (array == null) {
            return List.of();
        }
        return Stream.of((Object[]) array.getArray()).map(type::cast).toList();
    }
}
