package dev.shelfmark.tool.check.rules;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Compares a segment's row with the metadata recovered from its objects. Values that either side may legitimately lack
 * are not compared.
 */
final class ContradictionRule {

    private record Field(String name, Object inCatalogue, Object inBucket) {}

    private ContradictionRule() {}

    /**
     * Returns a finding if the row and the objects differ. The finding's action retires the row, so that the next run
     * rebuilds the row from the objects.
     */
    static Optional<Finding> evaluate(PartitionSnapshot snapshot, SegmentRecord row, SegmentRecord described) {
        List<String> differences = comparableFields(row, described).stream()
                .filter(field -> !field.inCatalogue().equals(field.inBucket()))
                .map(field -> field.name() + " " + field.inCatalogue() + " in the catalogue, " + field.inBucket()
                        + " in the bucket")
                .toList();
        if (differences.isEmpty()) {
            return Optional.empty();
        }
        SegmentRecord retired = snapshot.retirementOf(described).after();
        return Optional.of(snapshot.finding(FindingCause.CONTRADICTION, row, String.join("; ", differences))
                .withAction(new Finding.PutRow(row, retired)));
    }

    private static List<Field> comparableFields(SegmentRecord row, SegmentRecord described) {
        List<Field> fields = new ArrayList<>();
        fields.add(new Field("start offset", row.startOffset(), described.startOffset()));
        fields.add(new Field("end offset", row.endOffset(), described.endOffset()));
        fields.add(new Field("leader epochs", row.leaderEpochs(), described.leaderEpochs()));
        fields.add(new Field("size", row.sizeInBytes(), described.sizeInBytes()));
        // If no record has a timestamp, brokers use the file's modification time, which the objects do not keep.
        if (described.maxTimestampMs() >= 0) {
            fields.add(new Field("greatest timestamp", row.maxTimestampMs(), described.maxTimestampMs()));
        }
        // Older brokers do not report that a segment has no transaction index.
        if (row.txnIndexEmpty()) {
            fields.add(new Field("empty transaction index", row.txnIndexEmpty(), described.txnIndexEmpty()));
        }
        if (row.customMetadata() != null && described.customMetadata() != null) {
            fields.add(new Field("custom metadata", row.customMetadata(), described.customMetadata()));
        }
        return fields;
    }
}
