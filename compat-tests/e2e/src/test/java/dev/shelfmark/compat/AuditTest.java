package dev.shelfmark.compat;

import dev.shelfmark.compat.dynamodb.DynamoDbBackEnd;
import dev.shelfmark.compat.memory.InMemoryBackEnd;
import dev.shelfmark.compat.postgres.PostgresBackEnd;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;

/** The audit on every store. */
final class AuditTest {

    @Nested
    @ExtendWith(InMemoryBackEnd.class)
    final class InMemory extends AuditContract {}

    @Nested
    @ExtendWith(PostgresBackEnd.class)
    final class Postgres extends AuditContract {}

    @Nested
    @ExtendWith(DynamoDbBackEnd.class)
    @Tag("dynamodb")
    final class DynamoDb extends AuditContract {}
}
