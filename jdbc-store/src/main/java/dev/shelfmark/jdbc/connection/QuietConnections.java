package dev.shelfmark.jdbc.connection;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.time.Duration;

/**
 * Connection proxies that keep HikariCP from logging misleading warnings.
 *
 * <p>Without them, HikariCP would warn about each connection that the server has closed, with advice that does not
 * apply to us. It would also hide a failure to connect until the caller's wait is over, and log that failure with a
 * stack trace once a minute. HikariCP has no setting to turn off either behaviour.
 */
final class QuietConnections {

    private QuietConnections() {}

    /**
     * Wraps a connection so that a failed liveness test calls {@code dead}, rather than throwing an exception that the
     * pool would log.
     */
    static Connection watched(Connection connection, Runnable dead) {
        return proxy((proxy, method, arguments) -> {
            try {
                Object result = method.invoke(connection, arguments);
                if (method.getName().equals("isValid") && Boolean.FALSE.equals(result)) {
                    dead.run();
                }
                return result;
            } catch (InvocationTargetException e) {
                // The pool sets a timeout before and after its liveness test, which throws if the connection is closed.
                if (method.getName().equals("setNetworkTimeout") && connection.isClosed()) {
                    return null;
                }
                throw e.getTargetException();
            }
        });
    }

    /**
     * Returns a dummy connection that carries a failure through the pool, so that the caller can unwrap the failure at
     * once. It implements only the methods that the pool calls on a new connection.
     *
     * @param networkTimeout the timeout of real connections, because the pool reads the timeout from its first
     *     connection and applies it to all
     */
    static Connection failed(ConnectionFailedException failure, Duration networkTimeout) {
        return proxy((proxy, method, arguments) -> switch (method.getName()) {
            case "isWrapperFor" -> arguments[0] == ConnectionFailedException.class;
            case "unwrap" -> failure;
            case "getNetworkTimeout" -> Math.toIntExact(networkTimeout.toMillis());
            case "getTransactionIsolation" -> Connection.TRANSACTION_READ_COMMITTED;
            case "getAutoCommit", "isClosed" -> true;
            case "isReadOnly", "isValid" -> false;
            case "setNetworkTimeout", "close", "abort", "clearWarnings" -> null;
            case "getWarnings", "getCatalog", "getSchema" -> null;
            case "toString" -> "no connection";
            default -> throw failure;
        });
    }

    private static Connection proxy(InvocationHandler handler) {
        InvocationHandler withIdentity = (proxy, method, arguments) -> switch (method.getName()) {
            case "equals" -> proxy == arguments[0];
            case "hashCode" -> System.identityHashCode(proxy);
            default -> handler.invoke(proxy, method, arguments);
        };
        ClassLoader loader = QuietConnections.class.getClassLoader();
        return (Connection) Proxy.newProxyInstance(loader, new Class<?>[] {Connection.class}, withIdentity);
    }
}
