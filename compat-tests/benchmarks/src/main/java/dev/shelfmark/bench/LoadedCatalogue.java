package dev.shelfmark.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/**
 * A catalogue of any size, which PostgreSQL generates itself. The rows are inserted in the order of time, one segment of
 * every partition after the other, so that a partition's rows lie far apart, as they do after months of uploads.
 *
 * @param partitions the number of partitions, which belong to the topics t0, t1 and so on
 * @param depth the number of segments in each partition
 */
record LoadedCatalogue(int partitions, int depth) {

    static final String CLUSTER = "loaded";
    static final int PARTITIONS_OF_TOPIC = 100;

    private static final Duration AGE = Duration.ofDays(90);
    private static final int STEPS = 10;

    long segments() {
        return (long) partitions * depth;
    }

    /** The number of offsets in each partition. */
    long offsets() {
        return (long) depth * Layout.OFFSETS;
    }

    /** Returns a partition by its number in the whole catalogue. */
    TopicIdPartition partition(int number) {
        int topic = number / PARTITIONS_OF_TOPIC;
        return new TopicIdPartition(new Uuid(1, topic), number % PARTITIONS_OF_TOPIC, "t" + topic);
    }

    /** Fails unless an answer is the segment that holds an offset of the partition with this number. */
    void check(Optional<RemoteLogSegmentMetadata> answer, int number, long offset) {
        long segment = offset / Layout.OFFSETS;
        UUID hash = UUID.nameUUIDFromBytes((number + "/" + segment).getBytes(UTF_8));
        // Java sets two bits of the seventeenth digit, and the statement sets all four.
        UUID id = new UUID(hash.getMostSignificantBits(), hash.getLeastSignificantBits() & ~(3L << 60));
        if (answer.isEmpty()
                || answer.get().startOffset() != segment * Layout.OFFSETS
                || !KafkaMapping.uuid(answer.get().remoteLogSegmentId().id()).equals(id)) {
            throw new AssertionError("offset " + offset + " of " + partition(number) + " is answered by " + answer);
        }
    }

    /** Fills an empty catalogue. To save time, the table of segments is unlogged, and gets its indexes afterwards. */
    void loadInto(JdbcCatalogue database) {
        try (StoreAdministration administration = database.administration()) {
            administration.putCluster(new ClusterRecord(CLUSTER, ClusterState.READY, 1, Instant.now(), "bench", ""));
        }
        run(
                database,
                String.format(
                        Locale.ROOT, """
                insert into shelfmark.topic_partition
                  (partition_id, cluster_id, topic_id, partition, topic_name, version, live_segments, max_offset_span)
                select n + 1, '%1$s', ('0000000000000001' || lpad(to_hex(n / %2$d), 16, '0'))::uuid, n %% %2$d,
                       't' || n / %2$d, 2 * %3$d, %3$d, %4$d
                from generate_series(0, %5$d) n
                """, CLUSTER, PARTITIONS_OF_TOPIC, depth, Layout.OFFSETS - 1, partitions - 1));
        run(database, String.format(Locale.ROOT, """
                insert into shelfmark.epoch_highest_offset (partition_id, leader_epoch, highest_offset, version)
                select partition_id, %d, %d, version from shelfmark.topic_partition
                """, Layout.EPOCH, offsets() - 1));
        List<String> indexes = removeIndexes(database);
        run(database, "alter table shelfmark.segment set unlogged, set (autovacuum_enabled = off)");
        insertSegments(database);
        for (String index : indexes) {
            Bench.step(index);
            run(database, "set maintenance_work_mem = '1GB'; " + index);
        }
        Bench.step("vacuum");
        run(database, "vacuum analyze");
        run(database, "checkpoint");
    }

    /** Returns the statements that create the indexes again, so that the benchmark follows the schema. */
    private static List<String> removeIndexes(JdbcCatalogue database) {
        String indexes = " from pg_index i left join pg_constraint c on c.conindid = i.indexrelid"
                + " where i.indrelid = 'shelfmark.segment'::regclass";
        List<String> create = database.server().query(JdbcCatalogue.DATABASE, """
                select coalesce('alter table shelfmark.segment add constraint ' || c.conname || ' '
                                  || pg_get_constraintdef(c.oid),
                                pg_get_indexdef(i.indexrelid))""" + indexes);
        List<String> drop = database.server().query(JdbcCatalogue.DATABASE, """
                select coalesce('alter table shelfmark.segment drop constraint ' || c.conname,
                                'drop index ' || i.indexrelid::regclass)""" + indexes);
        drop.forEach(statement -> run(database, statement));
        return create;
    }

    /** A segment's id is an MD5 hash, because ids must be random to the index, and known to {@link #check}. */
    private void insertSegments(JdbcCatalogue database) {
        long firstMs = Instant.now().minus(AGE).toEpochMilli();
        int step = Math.max(1, depth / STEPS);
        for (int first = 0; first < depth; first += step) {
            int end = Math.min(depth, first + step);
            Bench.step("insert segments up to " + (long) end * partitions + " of " + segments());
            run(
                    database,
                    String.format(Locale.ROOT, """
            do $$ begin
              for i in %d..%d loop
                insert into shelfmark.segment
                  (partition_id, segment_id, start_offset, end_offset, max_timestamp_ms, event_timestamp_ms, version,
                   finished_version, size_in_bytes, broker_id, state, txn_index_empty, leader_epochs, epoch_start_offsets)
                select p.partition_id,
                       overlay(overlay(md5((p.partition_id - 1) || '/' || i) placing '3' from 13) placing '8' from 17)::uuid,
                       at.start_offset, at.start_offset + p.max_offset_span, at.ms, at.ms, 2 * i + 2, 2 * i + 2, 268435456,
                       1, 1, true, array[%d], array[at.start_offset]
                from shelfmark.topic_partition p,
                     lateral (select i * (p.max_offset_span + 1) as start_offset, %d + i * %d::bigint as ms) at;
              end loop;
            end $$
            """, first, end - 1, Layout.EPOCH, firstMs, AGE.toMillis() / depth));
        }
    }

    private static void run(JdbcCatalogue database, String statement) {
        database.server().execute(JdbcCatalogue.DATABASE, statement);
    }
}
