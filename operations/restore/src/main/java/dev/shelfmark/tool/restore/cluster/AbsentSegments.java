package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.tool.storage.reader.OffsetRange;
import java.util.ArrayList;
import java.util.List;

/** Stops a plan that lacks tiered records, since their segments may be archived, and cannot be added later. */
final class AbsentSegments {
    private static final String BRING_BACK =
            "If their objects are archived, or missing from a copy of the bucket, bring them back and run 'shelfmark repair'"
                    + " again. ";

    private AbsentSegments() {}

    static void remark(List<Proposal.Row> rows, Choices choices, Remarks remarks) {
        List<String> atStart = new ArrayList<>();
        List<String> later = new ArrayList<>();
        for (Proposal.Row row : rows) {
            row.lost().missingStart().ifPresent(offsets -> atStart.add(describe(row, offsets)));
            row.lost().missingLater().forEach(offsets -> later.add(describe(row, offsets)));
            row.lost()
                    .givenUp()
                    .forEach(offsets -> remarks.note("given up in the lost cluster", describe(row, offsets)));
        }
        if (choices.acceptGaps || choices.acceptLaterStart) {
            atStart.forEach(offsets -> remarks.note("given up before the first segment", offsets));
        } else {
            remarks.stop(
                    "No segment holds these tiered records, and the saved retention does not explain that",
                    atStart,
                    BRING_BACK + "If they are gone for good, add:\n--accept-later-start");
        }
        if (choices.acceptGaps) {
            later.forEach(offsets -> remarks.note("given up after the first segment", offsets));
        } else {
            remarks.stop(
                    "No segment holds these tiered records",
                    later,
                    BRING_BACK + "If they are gone for good, add:\n--accept-gaps");
        }
        rows.stream()
                .filter(row -> !row.lost().gaps().isEmpty())
                .map(row -> row.partition().name().topic())
                .distinct()
                .forEach(topic -> remarks.note(
                        "topics whose gaps count as a loss in the new cluster until you run 'shelfmark repair"
                                + " --retire TOPIC' there",
                        topic));
    }

    private static String describe(Proposal.Row row, OffsetRange offsets) {
        return row.partition().name() + " (offsets " + offsets + ")";
    }
}
