package dev.shelfmark.tool.bucket;

import java.io.IOException;

/** An object exists, but its storage class does not permit reading it before it is restored. */
public final class ArchivedObjectException extends IOException {

    private static final long serialVersionUID = 1;

    ArchivedObjectException(String key, Throwable cause) {
        super(key + " is archived; restore it first", cause);
    }
}
