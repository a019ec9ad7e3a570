package dev.shelfmark.jdbc.schema;

import dev.shelfmark.jdbc.connection.SchemaName;
import dev.shelfmark.store.StoreException;

/**
 * The schema versions that a build can work with: its own, and at least the one before it, so that brokers can be
 * upgraded one by one before the schema is.
 *
 * @param oldest the oldest version that this build can work with
 * @param supported this build's version, which is the number of its last migration
 */
public record SchemaVersion(int oldest, int supported) {

    public static final SchemaVersion CURRENT = new SchemaVersion(2, 3);

    /** Throws {@link StoreException.SchemaMismatch} unless this build can work with the version found. */
    public void require(int found, SchemaName schema) {
        if (found > supported) {
            throw newer(found, schema);
        }
        requireUpgradable(found, schema);
        if (found < oldest) {
            throw new StoreException.SchemaMismatch(
                    "the schema " + schema.name() + " is at version " + found + ", but this build needs "
                            + (oldest == supported ? "" : oldest + " to ") + supported
                            + ": run 'shelfmark upgrade-schema'",
                    null);
        }
    }

    /** Throws {@link StoreException.SchemaMismatch} for a schema that only an earlier release can upgrade. */
    static void requireUpgradable(int found, SchemaName schema) {
        if (found == 1) {
            throw new StoreException.SchemaMismatch(
                    "the schema " + schema.name() + " is at version 1, which this build no longer supports: upgrade the"
                            + " brokers and the schema with Shelfmark 0.2.0 first",
                    null);
        }
    }

    StoreException newer(int found, SchemaName schema) {
        return new StoreException.SchemaMismatch(
                "the schema " + schema.name() + " is at version " + found
                        + ", newer than this build, which knows up to " + supported + ": use the newer Shelfmark",
                null);
    }
}
