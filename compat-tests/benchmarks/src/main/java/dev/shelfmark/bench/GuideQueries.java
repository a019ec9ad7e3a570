package dev.shelfmark.bench;

import dev.shelfmark.compat.broker.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** The queries of docs/guides/audit.md, each with the plain SQL that gets the same rows from the tables. */
final class GuideQueries {

    private static final Pattern QUERY = Pattern.compile("(?ms)^### ([^\\n]*)\\n(?:(?!^#).)*?^```sql\\n(.*?)^```");

    private static final String SEGMENTS =
            " from shelfmark.topic_partition p join shelfmark.segment s using (partition_id) ";

    /** By the first words of the heading. */
    private static final Map<String, String> PLAIN = Map.of(
            "Which objects",
            "select cluster_id, topic_id, segment_id, start_offset, end_offset, state" + SEGMENTS + """
                    where topic_name = 'orders' and partition = 7 and 84213 between start_offset and end_offset
                      and (state <> 3 or broker_id between -3 and -1)""",
            "Which offsets were given up",
            "select cluster_id, gap.* from shelfmark.cluster left join (select cluster_id, topic_name, topic_id, partition,"
                    + " start_offset, end_offset, leader_epochs, event_timestamp_ms" + SEGMENTS
                    + "where deleted_at is not null and broker_id = -4) gap using (cluster_id)"
                    + " order by event_timestamp_ms",
            "Which uploads and deletions",
            "select cluster_id, topic_name, topic_id, partition, segment_id, state, event_timestamp_ms" + SEGMENTS
                    + "where state <> 1 and deleted_at is null order by event_timestamp_ms",
            "What does each topic cost",
            "select cluster_id, topic_name, topic_id, count(*), sum(size_in_bytes) as bytes" + SEGMENTS
                    + "where state = 1 group by 1, 2, 3 order by bytes desc",
            "How much was uploaded",
            """
            select cluster_id, to_timestamp(c.event_timestamp_ms / 1000)::date, count(*), sum(size_in_bytes)
            from shelfmark.state_change c
            join shelfmark.topic_partition p using (partition_id)
            left join shelfmark.segment s using (partition_id, segment_id)
            where to_state = 1 and from_state is distinct from 1 and c.broker_id >= 0 and expires_at > now()
              and c.event_timestamp_ms >= (select extract(epoch from (current_date - 6)::timestamptz)::bigint * 1000)
            group by 1, 2 order by 1, 2""",
            "Which broker deleted",
            "with kept as (select partition_id, min(start_offset) as still_tiered_from" + SEGMENTS
                    + "where topic_name = 'orders' and (state <> 3 or broker_id between -3 and -1) group by 1)"
                    + " select cluster_id, topic_id, partition, segment_id, start_offset, end_offset, broker_id,"
                    + " deleted_at, still_tiered_from" + SEGMENTS + "left join kept using (partition_id)"
                    + " where topic_name = 'orders' and deleted_at is not null and finished_version > 0"
                    + " order by deleted_at desc",
            "What happened to each segment",
            """
            select cluster_id, topic_id, c.version::text, recorded_at, c.broker_id, segment_id, start_offset, end_offset,
                   from_state, to_state
            from shelfmark.state_change c
            join shelfmark.topic_partition p using (partition_id)
            left join shelfmark.segment s using (partition_id, segment_id)
            where topic_name = 'orders' and partition = 7 and recorded_at > now() - interval '1 day' and expires_at > now()
            order by cluster_id, topic_id, c.version""",
            "Which leader epochs",
            "select cluster_id, topic_name, topic_id, partition, e.epoch, min(e.start_offset),"
                    + " max(coalesce(epoch_start_offsets[e.n + 1] - 1, end_offset))" + SEGMENTS
                    + "cross join unnest(leader_epochs, epoch_start_offsets) with ordinality as e (epoch, start_offset, n)"
                    + " where state = 1 group by p.partition_id, e.epoch order by 1, 2, 3, 4, 5");

    /** A query of the guide, under the first words of its heading. */
    record Query(String name, String sql, String plain) {}

    private GuideQueries() {}

    /** Reads the guide, and fails for a query without plain SQL, so that none goes unmeasured. */
    static List<Query> all() throws IOException {
        String guide = Files.readString(Checkout.root().resolve("docs/guides/audit.md"));
        return QUERY.matcher(guide)
                .results()
                .map(found -> PLAIN.entrySet().stream()
                        .filter(plain -> found.group(1).startsWith(plain.getKey()))
                        .map(plain -> new Query(plain.getKey(), found.group(2), plain.getValue()))
                        .findAny()
                        .orElseThrow(() -> new IllegalStateException("add the plain SQL for '" + found.group(1) + "'")))
                .toList();
    }
}
