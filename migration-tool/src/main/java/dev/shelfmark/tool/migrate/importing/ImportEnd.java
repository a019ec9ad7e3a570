package dev.shelfmark.tool.migrate.importing;

import dev.shelfmark.store.admin.BulkLoader.LoadResult;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.util.Optional;

/** How an import ended without a failure. */
public enum ImportEnd {
    /** Everything up to the captured end offsets is imported. */
    COMPLETE,
    /** The command was asked to stop. Everything that was read is imported. */
    STOPPED,
    /** The cluster is no longer importing. */
    SWITCHED;

    /**
     * Returns how the import ends after this result of a load; empty if it continues.
     *
     * @throws ToolFailure if an operator has to act
     */
    static Optional<ImportEnd> after(LoadResult result) {
        return switch (result) {
            case LOADED -> Optional.empty();
            case NOT_IMPORTING -> Optional.of(SWITCHED);
            case CLAIM_LOST ->
                throw ToolFailure.refused("another import of this cluster took over, because this one was"
                        + " silent for too long; let that one finish, or stop it and run this again");
            case VERSION_CONFLICT ->
                throw ToolFailure.refused("a partition was changed by someone else during the import; find out "
                        + "who writes to this catalogue, then run the same command again");
        };
    }
}
