package dev.shelfmark.tool.migrate;

import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.admin.StoreAdministration.SchemaStatus;
import dev.shelfmark.tool.cli.failure.ToolFailure;

/** Fails a migration whose store has an old schema, before it changes anything. */
final class SchemaCheck {

    private SchemaCheck() {}

    /** Fails if the store's schema is older than this build needs. */
    static void ensureCurrent(StoreAdministration administration) {
        SchemaStatus schema = administration.schema();
        if (!schema.pending().isEmpty()) {
            throw ToolFailure.store(
                    "the store's schema is at version " + schema.current() + ", this build needs " + schema.supported()
                            + "; run 'shelfmark upgrade-schema' first",
                    null);
        }
    }
}
