package dev.shelfmark.compat.postgres;

import dev.shelfmark.compat.StoreSuite;
import dev.shelfmark.compat.store.ClosingContract;
import dev.shelfmark.compat.store.ClustersContract;
import dev.shelfmark.compat.store.CommittingContract;
import dev.shelfmark.compat.store.ConditionalWritesContract;
import dev.shelfmark.compat.store.CostsContract;
import dev.shelfmark.compat.store.FaultsContract;
import dev.shelfmark.compat.store.FidelityContract;
import dev.shelfmark.compat.store.HistoryContract;
import dev.shelfmark.compat.store.ListingContract;
import dev.shelfmark.compat.store.LoadingContract;
import dev.shelfmark.compat.store.PurgingContract;
import dev.shelfmark.compat.store.RacesContract;
import dev.shelfmark.compat.store.ReadingContract;
import dev.shelfmark.compat.store.RefusalsContract;
import dev.shelfmark.compat.store.RemovalContract;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The store contract on the PostgreSQL store. */
@ExtendWith(PostgresBackEnd.class)
@Execution(ExecutionMode.CONCURRENT)
final class PostgresStoreTest extends StoreSuite {

    @Nested
    final class Fidelity extends FidelityContract {}

    @Nested
    final class Closing extends ClosingContract {}

    @Nested
    final class Reading extends ReadingContract {}

    @Nested
    final class Committing extends CommittingContract {}

    @Nested
    final class Purging extends PurgingContract {}

    @Nested
    final class Clusters extends ClustersContract {}

    @Nested
    final class Removal extends RemovalContract {}

    @Nested
    final class Costs extends CostsContract {}

    @Nested
    final class Races extends RacesContract {}

    @Nested
    final class UnderFaults extends FaultsContract {}

    @Nested
    @Tag("integration")
    final class ConditionalWrites extends ConditionalWritesContract {}

    @Nested
    final class Refusals extends RefusalsContract {}

    @Nested
    final class History extends HistoryContract {}

    @Nested
    final class Listing extends ListingContract {}

    @Nested
    final class Loading extends LoadingContract {}
}
