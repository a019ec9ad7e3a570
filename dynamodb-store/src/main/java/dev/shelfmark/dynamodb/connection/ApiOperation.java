package dev.shelfmark.dynamodb.connection;

import static dev.shelfmark.dynamodb.connection.ApiOperation.Scope.TABLE;
import static dev.shelfmark.dynamodb.connection.ApiOperation.Scope.TABLE_AND_INDEXES;
import static dev.shelfmark.dynamodb.connection.ApiOperation.Scope.TABLE_IN_TRANSACTIONS;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A DynamoDB operation that this module calls. The IAM policies are made from {@link #ALL}; a test compares that list
 * with the calls that are really made.
 *
 * @param sdkName the SDK's name for it
 * @param scope the resource on which its actions are allowed
 * @param callers the roles that call it
 * @param actions the IAM actions that it needs
 */
public record ApiOperation(String sdkName, Scope scope, Set<Role> callers, Set<String> actions) {

    private static final Set<Role> EVERYBODY = Set.of(Role.values());
    private static final Set<Role> WRITERS = Set.of(Role.BROKER, Role.OWNER);
    private static final Set<Role> OWNER = Set.of(Role.OWNER);

    static final List<ApiOperation> ALL = List.of(
            of("GetItem", TABLE, EVERYBODY),
            of("BatchGetItem", TABLE, EVERYBODY),
            of("Query", TABLE_AND_INDEXES, EVERYBODY),
            of("DescribeTable", TABLE, EVERYBODY),
            // A transaction needs the rights of its actions: commits put and update, imports also check and delete.
            new ApiOperation(
                    "TransactWriteItems",
                    TABLE_IN_TRANSACTIONS,
                    WRITERS,
                    Set.of("dynamodb:PutItem", "dynamodb:UpdateItem")),
            new ApiOperation(
                    "TransactWriteItems",
                    TABLE_IN_TRANSACTIONS,
                    OWNER,
                    Set.of("dynamodb:ConditionCheckItem", "dynamodb:DeleteItem")),
            of("PutItem", TABLE, OWNER),
            of("BatchWriteItem", TABLE, OWNER),
            of("CreateTable", TABLE, OWNER),
            of("UpdateTable", TABLE, OWNER),
            of("DescribeTimeToLive", TABLE, OWNER),
            of("UpdateTimeToLive", TABLE, OWNER),
            of("DescribeContinuousBackups", TABLE, OWNER),
            of("UpdateContinuousBackups", TABLE, OWNER));

    /** Who calls an operation. */
    public enum Role {
        /** A broker with the plugin. */
        BROKER,
        /** Someone who only reads. */
        AUDITOR,
        /** Whoever runs the {@code shelfmark} command to create the table, register clusters or import. */
        OWNER
    }

    /** The resource on which actions are allowed. */
    public enum Scope {
        TABLE,
        TABLE_AND_INDEXES,
        /** The table, but only within a transaction. */
        TABLE_IN_TRANSACTIONS
    }

    private static ApiOperation of(String name, Scope scope, Set<Role> callers) {
        return new ApiOperation(name, scope, callers, Set.of("dynamodb:" + name));
    }

    /** The names of the operations that a role calls. */
    public static Set<String> calledBy(Role role) {
        return ALL.stream()
                .filter(operation -> operation.callers.contains(role))
                .map(ApiOperation::sdkName)
                .collect(Collectors.toSet());
    }

    /** The IAM actions that a role needs on a scope. */
    public static Set<String> actions(Role role, Scope scope) {
        return ALL.stream()
                .filter(operation -> operation.callers.contains(role) && operation.scope == scope)
                .flatMap(operation -> operation.actions.stream())
                .collect(Collectors.toSet());
    }
}
