package dev.shelfmark.tool.check;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Operators only see the kinds of findings, while scripts that were written for 0.6.0 still get everything that it had. */
final class ReleasedFindingsTest extends TieredCluster {

    /** The kind, cause and severity of every finding whose cause scripts rely on. */
    private static final String RELEASED = """
            CLOSED REFUSED_BY_BROKER error
            CLOSED CLOSED error
            FOREIGN_BROKER FOREIGN_BROKER error
            BROKER_NOT_TIERING CLOSED_BROKER error
            BROKER_NOT_TIERING SILENT_BROKER error
            UNFINISHED_ROLLBACK UNFINISHED_ROLLBACK warning
            QUARANTINED QUARANTINED error
            DAMAGED_ROW UNREADABLE_ROW loss
            DAMAGED_ROW CONTRADICTION error
            DAMAGED_ROW EPOCHS_OUTSIDE_SEGMENT error
            OUTDATED_ROWS HEAD_MISMATCH error
            OUTDATED_ROWS MISSING_ROW error
            OUTDATED_ROWS EXPIRED_ROW warning
            MISSING_OBJECT ROW_WITHOUT_OBJECT loss
            MISSING_OBJECT SEGMENT_NOT_FOUND loss
            DAMAGED_SEGMENT DAMAGED_OBJECT loss
            DAMAGED_SEGMENT DAMAGED_RECORDS loss
            DAMAGED_SEGMENT DAMAGED_INDEX error
            DAMAGED_SEGMENT UNRECOVERED_SEGMENT loss
            DAMAGED_SEGMENT UNREADABLE_SEGMENT warning
            SEGMENT_NOT_DECRYPTED SEGMENT_NOT_DECRYPTED loss
            OUTSIDE_LOG ROW_OUTSIDE_LOG loss
            OUTSIDE_LOG OUTSIDE_LOG loss
            ONLY_LOCAL ONLY_LOCAL loss
            GAP NOT_COVERED loss
            GAP GAP loss
            STALLED_UPLOAD STALLED_UPLOAD error
            EMPTY_CLEANUP_POLICY EMPTY_CLEANUP_POLICY error
            LEFTOVER_SEGMENT DELETED_TOPIC warning
            LEFTOVER_SEGMENT TIERING_OFF warning
            INCOMPLETE_ROW HIGHEST_OFFSET_TOO_LOW warning
            INCOMPLETE_ROW MISSING_CUSTOM_METADATA warning
            INCOMPLETE_ROW DANGLING_COPY warning
            INCOMPLETE_ROW DANGLING_DELETE warning
            ORPHAN ORPHAN warning
            UNDELETED_SEGMENT UNDELETED_SEGMENT warning
            OBJECT_OF_UNKNOWN_TOPIC OBJECT_OF_UNKNOWN_TOPIC warning
            PURGE_BACKLOG PURGE_BACKLOG warning
            NOT_EXAMINED SEGMENT_NOT_READ warning
            NOT_EXAMINED NOT_EXAMINED warning
            """;

    ReleasedFindingsTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
    }

    @Test
    void everyReleasedCauseKeepsItsNameKindAndSeverity() {
        assertThat(Stream.of(FindingCause.values())
                        .map(cause -> cause.kind() + " " + cause + " "
                                + cause.severity().name().toLowerCase(Locale.ROOT)))
                .containsAll(RELEASED.lines().toList());
    }

    @Test
    void jsonAndFiltersAreAsReleased() throws IOException {
        abandonUpload();

        String json = offline("check --output json --only INCOMPLETE_ROW" + BROKERS)
                .exits(1)
                .out();

        JsonNode row = new ObjectMapper().readTree(json).get(0);
        assertThat(row.fieldNames())
                .toIterable()
                .contains(("kind cluster topic topicId partition segmentId startOffset endOffset epoch count severity"
                                + " result since detail command cause")
                        .split(" "));
        assertThat(row.get("kind").asText()).isEqualTo("INCOMPLETE_ROW");
        assertThat(row.get("cause").asText()).isEqualTo("DANGLING_COPY");
        assertThat(offline("check --columns cause" + BROKERS).out()).contains("DANGLING_COPY");
    }

    @Test
    void tablesAndTheReportShowOnlyTheKind() {
        abandonUpload();
        Path report = directory.resolve("report.html");
        shell.runConfigured("report --file " + report + BROKERS);

        assertThat(offline("check --wide" + BROKERS).exits(1).terminal())
                .contains("1 x INCOMPLETE_ROW", "unfinished upload")
                .doesNotContain(FindingCause.DANGLING_COPY.name());
        assertThat(report).content().contains("INCOMPLETE_ROW").doesNotContain(FindingCause.DANGLING_COPY.name());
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
