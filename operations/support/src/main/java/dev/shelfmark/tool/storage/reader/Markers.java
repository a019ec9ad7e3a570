package dev.shelfmark.tool.storage.reader;

import java.util.Iterator;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Reads the control batches that end transactions. */
public final class Markers {

    private Markers() {}

    /** Returns whether a control batch aborts a transaction. A batch that compaction has emptied does not. */
    public static boolean isAbort(RecordBatch controlBatch) {
        Iterator<Record> records = controlBatch.iterator();
        return records.hasNext() && ControlRecordType.parse(records.next().key()) == ControlRecordType.ABORT;
    }
}
