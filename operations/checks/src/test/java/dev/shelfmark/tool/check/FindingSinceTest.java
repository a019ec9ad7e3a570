package dev.shelfmark.tool.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.Shell.Result;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A finding says when its problem began only if that is known. */
final class FindingSinceTest extends TieredCluster {

    FindingSinceTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
    }

    @Test
    void aRowKnowsWhenItsUploadBeganButNotWhenItsObjectsWereLost() {
        whole(segment(0, 99));
        row(segment(100, 199));
        whole(segment(200, 299));
        row(in(SegmentState.COPY_SEGMENT_STARTED, segment(200, 250)));
        localStart(300);

        Result lost = offline("check --output json --only MISSING_OBJECT" + BROKERS);
        Result unfinished = offline("check --output json --only INCOMPLETE_ROW" + BROKERS);

        assertThat(unfinished.values("since")).map(Instant::parse).containsExactly(MONTH_AGO.plusSeconds(200));
        assertThat(lost.values("since")).containsExactly("null");
    }
}
