package dev.shelfmark.bench;

import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.store.TextualId;
import java.util.UUID;

/**
 * A {@link LoadedCatalogue} with what audits ask about. Its first topic is the guide's {@code orders}, in which each
 * partition has deleted its first segment. Every hundredth partition has an unfinished upload, and the newer half of the
 * segments has a history, so that the history has as many entries as the catalogue has segments.
 */
record AuditedCatalogue(LoadedCatalogue loaded) {

    /** The guide's examples ask about partition 7 and offset 84213, so that many must exist. */
    private static final int FEW_PARTITIONS = 8;

    private static final int FEW_SEGMENTS = 100;

    /** Returns a catalogue of many small partitions, or of a few deep ones. */
    static AuditedCatalogue of(Shape shape, int segments) {
        int partitions = shape == Shape.DEEP ? FEW_PARTITIONS : Math.max(FEW_PARTITIONS, segments / FEW_SEGMENTS);
        return new AuditedCatalogue(new LoadedCatalogue(partitions, Math.max(FEW_SEGMENTS, segments / partitions)));
    }

    /**
     * What the questions ask for: the newest finished segment of orders-7.
     *
     * @param timestampMs the time of its newest record
     */
    record Wanted(UUID id, long offset, long timestampMs) {
        String textualId() {
            return TextualId.of(id);
        }
    }

    Wanted loadInto(JdbcCatalogue database) {
        loaded.loadInto(database);
        Bench.step("add the history, deleted segments and unfinished uploads");
        database.server().execute(JdbcCatalogue.DATABASE, """
                set search_path = shelfmark;
                alter role auditor set jit = off;
                update topic_partition set topic_name = 'orders', live_segments = live_segments - 1 where topic_name = 't0';
                update segment s
                set state = 3, event_timestamp_ms = extract(epoch from now()) * 1000, deleted_at = now(), deleted_from = p.cluster_id
                from topic_partition p
                where p.partition_id = s.partition_id and p.topic_name = 'orders' and s.state = 1 and s.start_offset = 0;

                insert into state_change
                select s.partition_id, s.version - 1 + step, now(), now() + interval '7 days', s.event_timestamp_ms, s.segment_id,
                       s.broker_id, nullif(step - 1, -1), step
                from segment s join topic_partition p using (partition_id), generate_series(0, 1) step
                where s.version > p.version / 2;

                with uploading as (
                  update topic_partition set version = version + 1, live_segments = live_segments + 1
                  where partition_id % 100 = 1
                  returning partition_id, version, max_offset_span)
                insert into segment
                select partition_id, gen_random_uuid(), h.highest_offset + 1, h.highest_offset + 1 + max_offset_span, at.ms, at.ms,
                       uploading.version, 0, 268435456, 1, 0, true, array[h.leader_epoch], array[h.highest_offset + 1]
                from uploading join epoch_highest_offset h using (partition_id),
                     lateral (select (extract(epoch from now()) * 1000)::bigint as ms) at""");
        database.server().execute(JdbcCatalogue.DATABASE, "vacuum analyze");
        database.server().execute(JdbcCatalogue.DATABASE, "checkpoint");
        String[] newest =
                database.server().query(JdbcCatalogue.DATABASE, """
                        select concat_ws(' ', segment_id, start_offset, max_timestamp_ms)
                        from shelfmark.segment join shelfmark.topic_partition using (partition_id)
                        where topic_name = 'orders' and partition = 7 and state = 1
                        order by start_offset desc limit 1""").get(0).split(" ", -1);
        return new Wanted(UUID.fromString(newest[0]), Long.parseLong(newest[1]), Long.parseLong(newest[2]));
    }

    @Override
    public String toString() {
        return loaded.partitions() + " x " + loaded.depth();
    }
}
