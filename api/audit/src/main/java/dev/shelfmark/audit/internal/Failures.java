package dev.shelfmark.audit.internal;

import dev.shelfmark.audit.AuditException;
import dev.shelfmark.audit.AuditException.Kind;
import dev.shelfmark.store.StoreException;
import java.util.function.Supplier;

/** Translates a store's exception into an {@link AuditException}, with the original as its cause. */
final class Failures {

    private Failures() {}

    static <T> T translating(Supplier<T> work) {
        try {
            return work.get();
        } catch (StoreException e) {
            throw new AuditException(kind(e), String.valueOf(e.getMessage()), e);
        }
    }

    private static Kind kind(StoreException failure) {
        if (failure instanceof StoreException.AccessDenied) {
            return Kind.ACCESS_DENIED;
        } else if (failure instanceof StoreException.SchemaMismatch) {
            return Kind.SCHEMA;
        } else if (failure instanceof StoreException.Corrupt) {
            return Kind.UNREADABLE;
        }
        return failure instanceof StoreException.Unsupported ? Kind.SETTINGS : Kind.UNAVAILABLE;
    }
}
