package dev.shelfmark.dynamodb.schema;

import dev.shelfmark.dynamodb.items.ItemKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The least-privilege IAM policy for each role. A test compares the policies with the calls that the store makes. */
public enum AccessPolicy {
    /** A broker with the plugin. */
    BROKER("", "PutItem UpdateItem", ItemKeys.WRITTEN_BY_BROKERS),
    /** A read-only user. */
    AUDITOR("DescribeTimeToLive", "", List.of()),
    /**
     * The operator who runs the {@code shelfmark} command to create the table, register clusters or import. {@code
     * ConditionCheckItem} cannot write, and has no condition because AWS's authorization reference does not list the key
     * {@code EnclosingOperation} for that action.
     */
    OWNER(
            "BatchWriteItem ConditionCheckItem CreateTable UpdateTable DescribeTimeToLive UpdateTimeToLive"
                    + " DescribeContinuousBackups UpdateContinuousBackups",
            "PutItem UpdateItem DeleteItem",
            List.of());

    private static final String IN_TRANSACTIONS =
            "\"ForAnyValue:StringEquals\": {\"dynamodb:EnclosingOperation\": [\"TransactWriteItems\"]}";

    private final String onTable;
    private final String inTransactions;

    @SuppressWarnings("ImmutableEnumChecker") // List.copyOf is immutable.
    private final List<String> writableKeys;

    /**
     * The first two arguments list the actions that the role needs in addition to reading, separated by spaces.
     *
     * @param writableKeys patterns for the partition keys that the role may change, or empty to allow all keys
     */
    AccessPolicy(String onTable, String inTransactions, List<String> writableKeys) {
        this.onTable = onTable;
        this.inTransactions = inTransactions;
        this.writableKeys = List.copyOf(writableKeys);
    }

    /** Returns all policies as lines of text for display, with a heading above each policy. */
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
            statements.add(statement(inTransactions, writeCondition(), tableArn));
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

    private String writeCondition() {
        List<String> conditions = new ArrayList<>(List.of(IN_TRANSACTIONS));
        if (!writableKeys.isEmpty()) {
            String keys = quoted("", writableKeys.toArray(String[]::new));
            conditions.add("\"ForAllValues:StringLike\": {\"dynamodb:LeadingKeys\": [" + keys + "]}");
            // The repair lock shares a partition key with the brokers' records, so it has to be protected by its
            // attributes.
            String repairLock = quoted("", new String[] {ItemKeys.LOCK_PARTITIONS, ItemKeys.LOCK_REVISION});
            conditions.add("\"ForAllValues:StringNotEquals\": {\"dynamodb:Attributes\": [" + repairLock + "]}");
        }
        return ",\n  \"Condition\": {" + String.join(", ", conditions) + "}";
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
