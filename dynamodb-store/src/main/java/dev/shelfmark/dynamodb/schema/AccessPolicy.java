package dev.shelfmark.dynamodb.schema;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** IAM policies with the least rights that each role needs. A test compares them with the calls that are made. */
public enum AccessPolicy {
    /** A broker with the plugin. */
    BROKER("", "PutItem UpdateItem"),
    /** Someone who only reads. */
    AUDITOR("", ""),
    /** Whoever runs the {@code shelfmark} command to create the table, register clusters or import. */
    OWNER(
            "BatchWriteItem CreateTable UpdateTable DescribeTimeToLive UpdateTimeToLive"
                    + " DescribeContinuousBackups UpdateContinuousBackups",
            "PutItem UpdateItem ConditionCheckItem DeleteItem");

    private static final String IN_TRANSACTIONS =
            ",\n  \"Condition\": {\"ForAnyValue:StringEquals\": {\"dynamodb:EnclosingOperation\": [\"TransactWriteItems\"]}}";

    private final String onTable;
    private final String inTransactions;

    /** Takes the actions that a role needs besides reading, separated by spaces. */
    AccessPolicy(String onTable, String inTransactions) {
        this.onTable = onTable;
        this.inTransactions = inTransactions;
    }

    /** Returns the lines of all policies, each under a heading, for people to read. */
    public static List<String> lines(String tableArn) {
        List<String> lines = new ArrayList<>();
        for (AccessPolicy policy : values()) {
            lines.add("IAM policy for the " + policy.name().toLowerCase(Locale.ROOT) + ":");
            lines.addAll(policy.json(tableArn).lines().toList());
        }
        return lines;
    }

    /** Returns the policy document for a table. */
    public String json(String tableArn) {
        List<String> statements = new ArrayList<>();
        statements.add(statement("GetItem BatchGetItem DescribeTable " + onTable, "", tableArn));
        statements.add(statement("Query", "", tableArn, tableArn + "/index/*"));
        if (!inTransactions.isEmpty()) {
            statements.add(statement(inTransactions, IN_TRANSACTIONS, tableArn));
        }
        return """
                {
                  "Version": "2012-10-17",
                  "Statement": [
                %s
                  ]
                }
                """.formatted(String.join(",\n", statements));
    }

    private static String statement(String actions, String condition, String... resources) {
        String allowed = quoted("dynamodb:", actions.split(" "));
        return """
                {
                  "Effect": "Allow",
                  "Action": [%s],
                  "Resource": [%s]%s
                }""".formatted(allowed, quoted("", resources), condition)
                .indent(4)
                .stripTrailing();
    }

    private static String quoted(String prefix, String[] names) {
        return Stream.of(names).sorted().map(name -> '"' + prefix + name + '"').collect(Collectors.joining(", "));
    }
}
