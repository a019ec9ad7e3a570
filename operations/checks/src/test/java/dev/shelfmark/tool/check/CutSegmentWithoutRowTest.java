package dev.shelfmark.tool.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** An election has cut the log at offset 250, within a segment whose row is lost. */
final class CutSegmentWithoutRowTest extends TieredCluster {
    private final SegmentRecord cut;

    CutSegmentWithoutRowTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        whole(segment(0, 199));
        cut = upload(segment(200, 299));
        shell.brokers.epochEnds.put(2, 250L);
        latestTiered(199);
        shell.logEnd(TOPIC, 7, 250);
    }

    @Test
    void itCanBeDeletedIfItsFirstRecordsAreOnDisk() {
        localStart(200);

        assertThat(cleanWhatIsOutsideTheLog()).doesNotExist();
    }

    @Test
    void itCanBeDeletedIfAnotherSegmentHasItsFirstRecords() {
        whole(segment(200, 229));
        latestTiered(229);
        localStart(230);

        assertThat(cleanWhatIsOutsideTheLog()).doesNotExist();
    }

    @Test
    void itStaysIfItIsTheOnlyCopyOfItsFirstRecords() {
        localStart(250);

        assertThat(cleanWhatIsOutsideTheLog()).exists();
        assertThat(kinds()).contains("OUTDATED_ROWS");
    }

    @Test
    void anAbandonedPartOfAnEarlierSegmentIsNoCopyOfItsRecords() {
        row(cut);
        SegmentRecord cutLater = upload(segment(250, 349, LeaderEpochs.of(3, 250)));
        shell.brokers.epochEnds.put(3, 280L);
        shell.logEnd(TOPIC, 7, 280);
        localStart(280);

        cleanWhatIsOutsideTheLog();

        assertThat(object(orders, cutLater, "log")).exists();
        assertThat(kinds()).contains("OUTDATED_ROWS");
    }

    /** For an epoch that it never had, the leader reports where the previous one has ended. */
    @ParameterizedTest
    @MethodSource("lostEpochs")
    void aSegmentOfALostEpochIsNoCopyOfItsRecords(LeaderEpochs epochs) {
        whole(segment(200, 299, epochs));
        shell.brokers.epochEnds.put(4, 250L);
        localStart(250);

        assertThat(cleanWhatIsOutsideTheLog()).exists();
    }

    static List<LeaderEpochs> lostEpochs() {
        return List.of(LeaderEpochs.of(4, 260), LeaderEpochs.of(new int[] {2, 4}, new long[] {200, 230}));
    }

    private SegmentRecord segment(long start, long end, LeaderEpochs epochs) {
        return SegmentRecord.builder(UUID.randomUUID(), start, end, epochs)
                .state(cut.state())
                .sizeInBytes(cut.sizeInBytes())
                .eventTimestampMs(cut.eventTimestampMs() + 1)
                .build();
    }

    private Path cleanWhatIsOutsideTheLog() {
        clean(" --include OUTSIDE_LOG");
        clean(" --yes");
        return object(orders, cut, "log");
    }
}
