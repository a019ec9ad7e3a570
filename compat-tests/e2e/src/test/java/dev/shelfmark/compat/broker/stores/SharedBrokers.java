package dev.shelfmark.compat.broker.stores;

import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import java.util.function.Supplier;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Shares {@link TwoBrokers} among the nested classes of a test. Starts them on first use, prints their logs after a
 * failure, and closes them after the class.
 */
final class SharedBrokers implements BeforeAllCallback, ParameterResolver, AfterTestExecutionCallback {

    private final String backEnd;
    private final Supplier<CatalogueServer> store;

    /**
     * Creates the extension for one store.
     *
     * @param backEnd its name for {@code -Dcompat.skip}
     */
    SharedBrokers(String backEnd, Supplier<CatalogueServer> store) {
        this.backEnd = backEnd;
        this.store = store;
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        SkippedBackEnds.abortIfNamed(backEnd);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == TwoBrokers.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return outermost(context)
                .getStore(Namespace.create(SharedBrokers.class))
                .getOrComputeIfAbsent(TwoBrokers.class, key -> TwoBrokers.start(store), TwoBrokers.class);
    }

    @Override
    public void afterTestExecution(ExtensionContext context) {
        TwoBrokers brokers = outermost(context)
                .getStore(Namespace.create(SharedBrokers.class))
                .get(TwoBrokers.class, TwoBrokers.class);
        if (brokers != null && context.getExecutionException().isPresent()) {
            brokers.cluster().printLogs(System.err);
        }
    }

    /** The test class that the others are nested in. */
    private static ExtensionContext outermost(ExtensionContext context) {
        ExtensionContext found = context;
        while (!found.getEnclosingTestClasses().isEmpty()) {
            found = found.getParent().orElseThrow();
        }
        return found;
    }
}
