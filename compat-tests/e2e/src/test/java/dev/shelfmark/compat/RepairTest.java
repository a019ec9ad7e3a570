package dev.shelfmark.compat;

import dev.shelfmark.compat.dynamodb.DynamoDbBackEnd;
import dev.shelfmark.compat.memory.InMemoryBackEnd;
import dev.shelfmark.compat.postgres.PostgresBackEnd;
import java.io.IOException;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Repairs on every store. */
final class RepairTest {

    @Nested
    @ExtendWith(InMemoryBackEnd.class)
    final class InMemory extends RepairContract {}

    @Nested
    @ExtendWith(PostgresBackEnd.class)
    @Tag("integration")
    final class Postgres extends RepairContract {

        @Test
        void wrongRowsAreRewritten() throws IOException {
            rewritesWrongRows();
        }

        /** Here the rows are found through the summary, so losing it leaves an empty partition. */
        @ParameterizedTest
        @EnumSource(names = "LOST_SUMMARY", mode = EnumSource.Mode.EXCLUDE)
        void damageDoesNotHideAMissingObject(Damage damage) throws IOException {
            findsAMissingObjectDespite(damage);
        }

        @Test
        void unreadableSummariesAreRewritten() throws IOException {
            rewritesUnreadableSummaries();
        }

        @Test
        void aPartialCommitIsRepaired() throws IOException {
            repairsACommitThatWasCutInHalf();
        }
    }

    @Nested
    @ExtendWith(DynamoDbBackEnd.class)
    @Tag("dynamodb")
    final class DynamoDb extends RepairContract {

        @Test
        @Tag("long-commands")
        @Timeout(900) // It runs dozens of repairs.
        void everyPartOfATransactionIsRepaired() throws IOException {
            repairsEveryPartOfEveryCommit();
        }

        @Test
        @Tag("long-commands")
        void wrongRowsAreRewritten() throws IOException {
            rewritesWrongRows();
        }

        @ParameterizedTest
        @EnumSource
        void damageDoesNotHideAMissingObject(Damage damage) throws IOException {
            findsAMissingObjectDespite(damage);
        }

        @Test
        void unreadableSummariesAreRewritten() throws IOException {
            rewritesUnreadableSummaries();
        }

        @Test
        @Tag("long-commands")
        void aPartialCommitIsRepaired() throws IOException {
            repairsACommitThatWasCutInHalf();
        }
    }
}
