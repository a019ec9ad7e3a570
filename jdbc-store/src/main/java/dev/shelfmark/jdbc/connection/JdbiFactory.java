package dev.shelfmark.jdbc.connection;

import java.lang.reflect.Type;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jdbi.v3.core.ConnectionFactory;
import org.jdbi.v3.core.Handles;
import org.jdbi.v3.core.Jdbi;
import org.jdbi.v3.core.argument.Argument;
import org.jdbi.v3.core.argument.ArgumentFactory;
import org.jdbi.v3.core.config.ConfigRegistry;
import org.jdbi.v3.core.statement.SqlStatements;
import org.jdbi.v3.core.statement.StatementContext;
import org.jdbi.v3.core.statement.StatementExceptions;
import org.jdbi.v3.core.statement.TemplateEngine;
import org.jdbi.v3.core.statement.internal.JfrSupport;
import org.jspecify.annotations.Nullable;

/** Configures Jdbi for a broker: little work per statement, and no bound values in errors or recordings. */
final class JdbiFactory {

    private JdbiFactory() {}

    /**
     * Creates Jdbi on a thread of its own, while the caller builds the rest of the plugin. The thread then lets Jdbi
     * register its event with Java's flight recorder, while the first connection is made. Both steps load hundreds of
     * classes, which would otherwise delay a broker's first answer. The thread uses no connection, and ends by itself.
     */
    static CompletableFuture<Jdbi> createInBackground(ConnectionFactory connections, SchemaName schema) {
        return CompletableFuture.supplyAsync(() -> create(connections, schema), JdbiFactory::runInBackground);
    }

    private static void runInBackground(Runnable creation) {
        Runnable work = () -> {
            creation.run();
            JfrSupport.newStatementEvent();
        };
        Thread thread = new Thread(work, "shelfmark-jdbc-start");
        thread.setDaemon(true);
        thread.start();
    }

    static Jdbi create(ConnectionFactory connections, SchemaName schema) {
        Jdbi jdbi = Jdbi.create(connections)
                .setTemplateEngine(new SchemaTemplate(schema))
                .setSqlParser(new NamedParameterParser())
                .addCustomizer(new WarningLogger())
                .registerArgument(new DriverArguments());
        // The pool rolls back an open transaction. Jdbi's check for one would fail on a broken connection.
        jdbi.getConfig(Handles.class).setForceEndTransactions(false);
        // A RemoteStorageManager's metadata may contain keys.
        jdbi.getConfig(SqlStatements.class).setIncludeBindingsInTelemetry(false);
        jdbi.getConfig(StatementExceptions.class).setMessageRendering(StatementExceptions.MessageRendering.NONE);
        return jdbi;
    }

    /** Replaces {@code <schema>} once per statement text. Jdbi's default engine builds the text for each execution. */
    private record SchemaTemplate(SchemaName schema) implements TemplateEngine.Parsing {

        @Override
        public Optional<Function<StatementContext, String>> parse(String template, ConfigRegistry config) {
            String sql = template.replace("<schema>", schema.quoted());
            return Optional.of(context -> sql);
        }
    }

    /** Leaves every value to the driver, which knows PostgreSQL's types. That spares Jdbi the search for a factory. */
    private static final class DriverArguments implements ArgumentFactory.Preparable {

        @Override
        public Optional<Function<Object, Argument>> prepare(Type type, ConfigRegistry config) {
            return Optional.of(DriverArguments::argument);
        }

        private static Argument argument(@Nullable Object value) {
            if (value instanceof UUID[] ids) {
                return (position, statement, context) ->
                        statement.setArray(position, context.getConnection().createArrayOf("uuid", ids));
            }
            return (position, statement, context) -> statement.setObject(position, value);
        }
    }
}
