package dev.shelfmark.compat.broker.stores;

import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Real brokers whose catalogue is in PostgreSQL. {@code MigrationBrokerTest} has their migration. */
@Tag("long-plugin")
class PostgresBrokerTest {

    @RegisterExtension
    static final SharedBrokers BROKERS = new SharedBrokers("postgres", JdbcCatalogue::start);

    @Nested
    class Leadership extends LeadershipScenarios {}

    @Nested
    class LostRecords extends LostRecordsScenarios {}

    @Nested
    class NewReplica extends NewReplicaScenarios {}

    @Nested
    class Deletion extends DeletionScenarios {}

    @Nested
    class Transactions extends TransactionScenarios {}

    @Nested
    class Reading extends ReadingScenarios {}

    @Nested
    class Outage extends OutageScenarios {
        Outage() {
            super(JdbcCatalogue::start);
        }
    }

    @Nested
    class Registration extends RegistrationScenarios {
        Registration() {
            super(JdbcCatalogue::start);
        }
    }

    @Nested
    class Audit extends AuditScenarios {
        Audit() {
            super(JdbcCatalogue::start);
        }
    }
}
