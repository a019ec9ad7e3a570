package dev.shelfmark.tool.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
        assertThat(causes()).contains("MISSING_ROW");
    }

    @Test
    void anAbandonedPartOfAnEarlierSegmentIsNoCopyOfItsRecords() {
        row(cut);
        SegmentRecord cutLater = upload(SegmentRecord.builder(UUID.randomUUID(), 250, 349, LeaderEpochs.of(3, 250))
                .sizeInBytes(cut.sizeInBytes())
                .eventTimestampMs(cut.eventTimestampMs() + 1)
                .build());
        shell.brokers.epochEnds.put(3, 280L);
        shell.logEnd(TOPIC, 7, 280);
        localStart(280);

        cleanWhatIsOutsideTheLog();

        assertThat(object(orders, cutLater, "log")).exists();
        assertThat(causes()).contains("MISSING_ROW");
    }

    private Path cleanWhatIsOutsideTheLog() {
        clean(" --include OUTSIDE_LOG");
        clean(" --yes");
        return object(orders, cut, "log");
    }
}
