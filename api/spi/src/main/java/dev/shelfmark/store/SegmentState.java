package dev.shelfmark.store;

/** A segment's state. Names and order are those of Kafka's {@code RemoteLogSegmentState}. */
public enum SegmentState {
    /** The upload has begun. The segment is listed but cannot be read. */
    COPY_SEGMENT_STARTED(0),
    /** The upload is complete. The segment can be read. */
    COPY_SEGMENT_FINISHED(1),
    /** The deletion has begun. The segment cannot be read, but is listed so that the deletion can be repeated. */
    DELETE_SEGMENT_STARTED(2),
    /**
     * The segment has been deleted from remote storage. A store keeps the record for some time, for audits and to
     * recognise updates that are repeated later.
     */
    DELETE_SEGMENT_FINISHED(3);

    private static final SegmentState[] BY_CODE = values();

    private final byte code;

    SegmentState(int code) {
        this.code = (byte) code;
    }

    /** Returns Kafka's number for the state, 0 to 3. */
    public byte code() {
        return code;
    }

    /**
     * Returns the state with this number.
     *
     * @throws IllegalArgumentException if there is none
     */
    public static SegmentState ofCode(int code) {
        if (code < 0 || code >= BY_CODE.length) {
            throw new IllegalArgumentException("no segment state has the number " + code);
        }
        return BY_CODE[code];
    }

    /** Whether the segment is live: it is listed, and its objects may exist. */
    public boolean live() {
        return this != DELETE_SEGMENT_FINISHED;
    }

    /** Whether the segment's deletion has begun or finished, so that its objects may be gone. */
    public boolean inDeletion() {
        return this == DELETE_SEGMENT_STARTED || this == DELETE_SEGMENT_FINISHED;
    }
}
