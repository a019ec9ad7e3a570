package dev.shelfmark.compat;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.postgres.PostgresDatabase;
import dev.shelfmark.compat.store.TestPartition;
import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.servers.PostgresServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.check.FindingCause;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code shelfmark check} and the view {@code shelfmark_audit.anomalies} agree on randomly damaged catalogues, but for gaps. */
@Timeout(300)
@Tag("integration")
final class AuditViewsAgreeTest {

    private static final String CLUSTER = "agreeing";
    private static final int PARTITIONS = 300;
    private static final List<Duration> AGES = List.of(
            Duration.ofMinutes(1), Duration.ofHours(7), Duration.ofDays(8), Duration.ofDays(9), Duration.ofDays(30));

    private final JdbcStoreProvider provider = new JdbcStoreProvider();
    private final Instant now = Instant.now();
    private final Random random = new Random(Long.getLong("shelfmark.seed", 42));

    @BeforeAll
    static void skip() {
        SkippedBackEnds.abortIfNamed("postgres");
    }

    private StoreContext context(Map<String, String> settings) {
        return new StoreContext(
                provider.configDef().parse(settings), Retention.NONE, "shelfmark-compat", StoreListener.NONE);
    }

    @Test
    void checkAndTheViewAgree() {
        try (PostgresServer server = PostgresServer.find();
                PostgresDatabase database = new PostgresDatabase(server)) {
            try (StoreAdministration administration =
                    provider.open(context(database.ownerSettings())).administration()) {
                administration.migrate();
                administration.putCluster(new ClusterRecord(CLUSTER, ClusterState.READY, 1, now, "test", ""));
            }
            // Numbered from 1, so that a seed always damages the same partitions.
            database.execute("alter table shelfmark.topic_partition alter partition_id drop default,"
                    + " alter partition_id add generated always as identity");
            try (CatalogueStore store = provider.open(context(database.settings(PostgresDatabase.BROKER)))) {
                for (int i = 0; i < PARTITIONS; i++) {
                    plant(TestPartition.of(store, CLUSTER), 2 + random.nextInt(7));
                }
            }
            database.execute("""
                    update shelfmark.segment set deleted_at = to_timestamp(event_timestamp_ms / 1000.0) where deleted_at is not null;
                    update shelfmark.topic_partition set live_segments = live_segments + 1 where partition_id % 20 = 3;
                    update shelfmark.topic_partition set max_offset_span = 7 where partition_id % 20 = 4;
                    update shelfmark.topic_partition p set version = version - 1 where partition_id % 20 = 5 and version > 1 and version in (
                      select version from shelfmark.segment where partition_id = p.partition_id and deleted_at is null);
                    update shelfmark.epoch_highest_offset set highest_offset = highest_offset - 1 where partition_id % 20 = 6 and highest_offset > 0;
                    delete from shelfmark.epoch_highest_offset where partition_id % 20 = 7;
                    update shelfmark.segment s set state = 9 where partition_id % 20 = 8 and deleted_at is null and start_offset = (
                      select max(start_offset) from shelfmark.segment where partition_id = s.partition_id and deleted_at is null)
                      and epoch_start_offsets[1] = start_offset and epoch_start_offsets[cardinality(epoch_start_offsets)] <= end_offset + 1;
                    """);
            Set<String> check = check(database);

            assertThat(view(database)).containsExactlyInAnyOrderElementsOf(check);
            assertThat(check.stream().map(row -> row.split(" ", 2)[0]).collect(Collectors.toSet()))
                    .as("kinds that occurred")
                    .containsExactlyInAnyOrder(
                            "DANGLING_COPY",
                            "DANGLING_DELETE",
                            "EPOCHS_OUTSIDE_SEGMENT",
                            "HIGHEST_OFFSET_TOO_LOW",
                            "HEAD_MISMATCH",
                            "UNREADABLE_ROW",
                            "PURGE_BACKLOG");
        }
    }

    /** A chain of segments, some of which are missing, duplicated, moved or in another state. */
    private void plant(TestPartition partition, int count) {
        List<SegmentRecord> segments = new ArrayList<>();
        Map<Integer, Long> highest = new HashMap<>();
        int epoch = 0;
        for (int i = 0; i < count; i++) {
            long start = 10L * i;
            long end = start + 9;
            TreeMap<Integer, Long> epochs = new TreeMap<>(Map.of(epoch, start));
            if (random.nextInt(3) == 0) {
                epoch += 1 + random.nextInt(2);
                epochs.put(epoch, start + random.nextInt(11));
            }
            int accident = random.nextInt(12);
            if (accident == 0) {
                continue;
            }
            if (accident == 1 && i == count - 1) {
                // Only the last one: the command and the view guess a damaged row's offsets differently.
                epochs.replaceAll((each, from) -> from + random.nextInt(2));
                epochs.put(epoch + 9, start + 9 + random.nextInt(4));
            }
            segments.add(segment(start, end, epochs, state()));
            if (accident == 2) {
                segments.add(segment(start, end + random.nextInt(6), epochs, SegmentState.COPY_SEGMENT_FINISHED));
            } else if (accident == 3) {
                TreeMap<Integer, Long> moved = new TreeMap<>(Map.of(epochs.firstKey(), start + 4));
                segments.add(segment(start + 4, end + 4, moved, SegmentState.COPY_SEGMENT_FINISHED));
            }
        }
        Collections.shuffle(segments, random);
        for (SegmentRecord segment : segments) {
            if (segment.state() == SegmentState.COPY_SEGMENT_FINISHED) {
                LeaderEpochs epochs = segment.leaderEpochs();
                for (int i = 0; i < epochs.size(); i++) {
                    highest.merge(epochs.epoch(i), epochs.endOffset(i, segment.endOffset()), Math::max);
                }
            }
        }
        highest.values().removeIf(offset -> offset < 0);
        for (int from = 0; from < segments.size(); from += 50) {
            SegmentRecord[] some =
                    segments.subList(from, Math.min(segments.size(), from + 50)).toArray(new SegmentRecord[0]);
            partition.commit(partition.next(highest, some));
        }
    }

    private SegmentState state() {
        return switch (random.nextInt(12)) {
            case 0 -> SegmentState.COPY_SEGMENT_STARTED;
            case 1 -> SegmentState.DELETE_SEGMENT_STARTED;
            case 2 -> SegmentState.DELETE_SEGMENT_FINISHED;
            default -> SegmentState.COPY_SEGMENT_FINISHED;
        };
    }

    private SegmentRecord segment(long start, long end, NavigableMap<Integer, Long> epochs, SegmentState state) {
        long changed = now.minus(AGES.get(random.nextInt(AGES.size()))).toEpochMilli();
        return SegmentRecord.builder(UUID.randomUUID(), start, end, LeaderEpochs.of(epochs))
                .state(state)
                .maxTimestampMs(changed - 1_000)
                .sizeInBytes(1_000_000)
                .txnIndexEmpty(true)
                .brokerId(1)
                .eventTimestampMs(changed)
                .build();
    }

    private Set<String> check(PostgresDatabase database) {
        StoreContext auditor = context(database.settings(PostgresDatabase.AUDITOR));
        try (CatalogueListing listing = provider.open(auditor).listing();
                StoreAdministration administration = provider.open(auditor).administration()) {
            return Surveys.findings(CLUSTER, listing, administration).stream()
                    .filter(finding -> finding.cause() != FindingCause.GAP)
                    .map(finding -> row(
                            finding.cause(),
                            finding.cause().kind(),
                            finding.place().topicId(),
                            finding.segmentId(),
                            finding.startOffset(),
                            finding.endOffset(),
                            finding.epoch()))
                    .collect(Collectors.toSet());
        }
    }

    private static Set<String> view(PostgresDatabase database) {
        Map<String, String> login = database.settings(PostgresDatabase.AUDITOR);
        try (Connection connection = DriverManager.getConnection(
                        login.get("jdbc.url"), login.get("jdbc.user"), login.get("jdbc.password"));
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("select * from shelfmark_audit.anomalies")) {
            List<String> all = new ArrayList<>();
            while (rows.next()) {
                all.add(row(
                        rows.getString("cause"),
                        rows.getString("finding"),
                        rows.getString("topic_id"),
                        rows.getString("segment_id"),
                        rows.getObject("start_offset"),
                        rows.getObject("end_offset"),
                        rows.getObject("leader_epoch")));
            }
            return Set.copyOf(all);
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }

    private static String row(Object kind, @Nullable Object... values) {
        // For a damaged row, the command reports what it can parse, and the view the raw values.
        boolean damaged = kind.toString().equals(FindingCause.UNREADABLE_ROW.name());
        return kind + " "
                + Stream.of(values)
                        .limit(damaged ? 3 : values.length)
                        .map(Objects::toString)
                        .collect(Collectors.joining(" "));
    }
}
