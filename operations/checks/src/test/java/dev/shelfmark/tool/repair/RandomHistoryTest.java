package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.repair.ModelBucket.Upload;
import dev.shelfmark.tool.repair.ModelCatalogue.Backup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Rebuilds the catalogue of a random history from the bucket alone, and compares the result with the original rows.
 *
 * <p>As docs/guides/recovery.md explains, the bucket cannot tell everything. If all objects of a segment exist, the
 * segment comes back as finished, even if its upload was never reported or its deletion had begun.
 */
@Tag("integration")
final class RandomHistoryTest {

    private static final int STEPS = 30;

    private final ModelCluster cluster;

    RandomHistoryTest(@TempDir Path directory) throws IOException {
        cluster = new ModelCluster(directory);
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(1, 100);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void lostCatalogueIsRebuiltToItsOriginalRows(long seed) {
        new RandomHistory(cluster, seed, List.of()).play(STEPS);
        Backup original = cluster.catalogue.backup();
        List<Upload> intact =
                cluster.bucket.uploads.stream().filter(Upload::isIntact).toList();

        recoverFrom(Backup.EMPTY);

        Backup rebuilt = cluster.catalogue.backup();
        assertThat(finishedRows(rebuilt))
                .hasSize(rebuilt.rows().size())
                .filteredOn(finishedRows(original)::contains)
                .isEqualTo(finishedRows(original));
        assertThat(cluster.uploadsWhoseRow(SegmentRecord::finished)).isEqualTo(intact);
        assertThat(rebuilt.summary().liveSegments()).isEqualTo(intact.size());
        // A leader never uploads the records up to a highest offset again, so they must be in the bucket.
        rebuilt.summary()
                .highestOffsets()
                .forEach((epoch, highest) -> assertThat(intact)
                        .flatMap(upload -> upload.records)
                        .anyMatch(message -> message.offset() == highest && message.epoch() <= epoch));
        assertThat(recoverFrom(rebuilt))
                .as("a second run")
                .doesNotContain(FindingType.OUTDATED_ROWS, FindingType.DAMAGED_ROW);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aCompleteCatalogueStaysAsItIs(long seed) {
        new RandomHistory(cluster, seed, List.of()).play(STEPS);
        // Repeat any upload that has just failed, or the recovery would rightly finish it.
        cluster.produce(1);
        cluster.upload(cluster.log.firstUntiered, cluster.log.end() - 1);
        Backup original = cluster.catalogue.backup();

        List<FindingType> found = recoverFrom(original);

        assertThat(cluster.catalogue.backup()).isEqualTo(original);
        assertThat(found)
                .doesNotContain(FindingType.DAMAGED_ROW, FindingType.MISSING_OBJECT, FindingType.INCOMPLETE_ROW);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void olderCatalogueGetsItsMissingRows(long seed) {
        RandomHistory history = new RandomHistory(cluster, seed, List.of());
        history.play(STEPS / 2);
        Backup older = cluster.catalogue.backup();
        history.play(STEPS / 2);
        Backup original = cluster.catalogue.backup();

        boolean lacksObjects = recoverFrom(older).contains(FindingType.MISSING_OBJECT);

        assertThat(cluster.catalogue.backup().rows())
                .as("only unfinished uploads may change")
                .containsAllEntriesOf(Maps.filterValues(older.rows(), row -> row.state() != COPY_SEGMENT_STARTED));
        // Without brokers, segments that have expired since the backup look like those that a copy's bucket lacks.
        if (lacksObjects) {
            assertThat(cluster.catalogue.backup()).isEqualTo(older);
            repair(" --retire *");
        }
        assertThat(finishedRows(cluster.catalogue.backup())).containsAll(finishedRows(original));
    }

    /** Restores a backup, repairs it without brokers, and returns what the repair has found. */
    private List<FindingType> recoverFrom(Backup backup) {
        cluster.restore(backup, ClusterState.RECOVERING);
        return repair("");
    }

    private List<FindingType> repair(String more) {
        Result result = cluster.runWithoutBrokers(
                "repair --yes --wait 0s --compare --unknown-topics --cluster " + Shell.CLUSTER + more);
        assertThat(result.exit()).as(result.err()).isIn(0, 1);
        return result.values("kind").stream().map(FindingType::valueOf).toList();
    }

    /** Returns the rows in the order in which they finished, without the versions and times, which a recovery sets anew. */
    private static List<SegmentRecord> finishedRows(Backup catalogue) {
        return catalogue.rows().values().stream()
                .filter(SegmentRecord::finished)
                .sorted(Comparator.comparingLong(SegmentRecord::finishedVersion))
                .map(row -> row.toBuilder()
                        .version(0)
                        .finishedVersion(0)
                        .eventTimestampMs(0)
                        .build())
                .toList();
    }
}
