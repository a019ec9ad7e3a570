package dev.shelfmark.jdbc.schema;

import dev.shelfmark.jdbc.connection.SchemaName;
import dev.shelfmark.store.StoreException;

/**
 * The range of schema versions that a build can work with. It includes the newest version of the previous release,
 * so that the brokers can be upgraded one by one before the schema is.
 *
 * @param oldest the oldest version that this build can work with
 * @param supported this build's version, which is the number of its last migration
 */
public record SchemaVersion(int oldest, int supported) {

    public static final SchemaVersion CURRENT = new SchemaVersion(6, 6);

    /** Throws {@link StoreException.SchemaMismatch} unless this build can work with the version found. */
    public void require(int found, SchemaName schema) {
        if (found > supported) {
            throw newer(found, schema);
        }
        requireUpgradable(found, schema);
        if (found == 0) {
            throw new StoreException.SchemaMismatch(
                    "the schema " + schema.name() + " has no catalogue yet: run 'shelfmark upgrade-schema'", null);
        }
    }

    /** Throws {@link StoreException.SchemaMismatch} for a schema that this build can neither use nor upgrade. */
    void requireUpgradable(int found, SchemaName schema) {
        if (found > 0 && found < oldest) {
            throw new StoreException.SchemaMismatch(
                    "the schema " + schema.name() + " is at version " + found
                            + ", which this build does not know: use the Shelfmark that created it",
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
