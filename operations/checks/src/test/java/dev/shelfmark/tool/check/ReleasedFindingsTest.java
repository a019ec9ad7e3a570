package dev.shelfmark.tool.check;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A finding's kind is its name in every output. */
final class ReleasedFindingsTest extends TieredCluster {

    ReleasedFindingsTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
    }

    @Test
    void jsonAndFiltersUseTheKind() throws IOException {
        abandonUpload();

        String json = offline("check --output json --only INCOMPLETE_ROW" + BROKERS)
                .exits(1)
                .out();

        JsonNode row = new ObjectMapper().readTree(json).get(0);
        assertThat(row.fieldNames())
                .toIterable()
                .containsExactly(
                        ("kind cluster topic topicId partition segmentId startOffset endOffset epoch count severity"
                                        + " result since detail command")
                                .split(" "));
        assertThat(row.get("kind").asText()).isEqualTo("INCOMPLETE_ROW");
        assertThat(shell.runConfigured("repair --output json" + BROKERS).values("result"))
                .containsExactly("would repair");
    }

    @Test
    void tablesAndTheReportShowTheKind() {
        abandonUpload();
        Path report = directory.resolve("report.html");
        shell.runConfigured("report --file " + report + BROKERS);

        assertThat(offline("check --wide" + BROKERS).exits(1).terminal())
                .contains("1 x INCOMPLETE_ROW", "unfinished upload");
        assertThat(report).content().contains("INCOMPLETE_ROW");
    }

    @Test
    void aSavedPlanStillNamesTheKind() throws IOException {
        whole(segment(0, 99));
        SegmentRecord undeleted = upload(segment(0, 99));
        row(in(SegmentState.DELETE_SEGMENT_FINISHED, undeleted).toBuilder()
                .finishedVersion(1)
                .build());

        clean(" --include UNDELETED_SEGMENT").exits(0);

        JsonNode line = new ObjectMapper().readTree(Files.readString(directory.resolve("plan")));
        assertThat(line.fieldNames()).toIterable().containsExactly("kind", "cluster", "topic", "objects");
        assertThat(line.get("kind").asText()).isEqualTo("UNDELETED_SEGMENT");
    }

    private void abandonUpload() {
        row(in(SegmentState.COPY_SEGMENT_STARTED, segment(0, 99)));
        whole(segment(0, 99));
    }
}
