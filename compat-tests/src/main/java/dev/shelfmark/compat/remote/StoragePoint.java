package dev.shelfmark.compat.remote;

import java.util.Locale;

/** A point at which a test can pause the remote storage or make it fail. */
public enum StoragePoint {
    /** The catalogue has COPY_SEGMENT_STARTED, no file is written. */
    BEFORE_COPY,
    /** Every file is written, the catalogue does not have COPY_SEGMENT_FINISHED yet. */
    AFTER_COPY,
    /** The catalogue has DELETE_SEGMENT_STARTED, every file is there. */
    BEFORE_DELETE;

    String fileName(String what) {
        return name().toLowerCase(Locale.ROOT).replace('_', '-') + "." + what;
    }
}
