package dev.shelfmark.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.dynamodb.schema.AccessPolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The policies, and the page that shows them. */
final class AccessPoliciesTest {

    private static final List<String> VERBS_OF_CHANGES = List.of("Put", "Update", "Delete", "Write", "Create");
    private static final List<String> ACTIONS_OF_THE_OWNER =
            List.of("CreateTable", "UpdateTable", "DeleteItem", "Scan");

    private static final String TABLE = "arn:aws:dynamodb:eu-central-1:123456789012:table/shelfmark";
    private static final Path PAGE = Path.of("..", "docs", "guides", "dynamodb.md");
    private static final String BEGIN = "<!-- policies: made by AccessPoliciesTest -->\n";
    private static final String END = "<!-- end of policies -->";
    private static final String WRITE = "shelfmark.docs.write";

    @Test
    void theDocumentedPolicyMatchesTheOwnersPolicy() throws IOException {
        String page = Files.readString(PAGE);
        int begin = page.indexOf(BEGIN) + BEGIN.length();
        int end = page.indexOf(END);
        String policies = "\n```json\n" + AccessPolicy.OWNER.json(TABLE) + "```\n\n";
        String right = page.substring(0, begin) + policies + page.substring(end);
        if (Boolean.getBoolean(WRITE)) {
            Files.writeString(PAGE, right);
        }
        assertThat(PAGE)
                .as("out of date: run this test with -D" + WRITE + "=true")
                .hasContent(right);
    }

    @Test
    void anAuditorChangesNothing() {
        assertThat(AccessPolicy.AUDITOR.json(TABLE)).doesNotContain(VERBS_OF_CHANGES);
    }

    @Test
    void aBrokerWritesOnlyInTransactionsAndCannotAlterTheTable() {
        String policy = AccessPolicy.BROKER.json(TABLE);
        assertThat(policy).doesNotContain(ACTIONS_OF_THE_OWNER);
        String write = policy.substring(policy.indexOf("dynamodb:PutItem"));
        assertThat(write).contains("EnclosingOperation", "TransactWriteItems");
        assertThat(policy.indexOf("dynamodb:PutItem")).isEqualTo(policy.lastIndexOf("dynamodb:PutItem"));
    }

    /** AWS's reference does not list the key {@code EnclosingOperation} for this action, which cannot write anyway. */
    @Test
    void theOwnerMayCheckAnItemWithoutACondition() {
        assertThat(AccessPolicy.OWNER.json(TABLE))
                .containsPattern("\"dynamodb:ConditionCheckItem\".*\n *\"Resource\": \\[[^]]*]\n *}");
    }

    @Test
    void onlyTheOwnerWritesTheRepairLock() {
        assertThat(AccessPolicy.BROKER.json(TABLE))
                .contains(
                        "StringNotEquals\": {\"dynamodb:Attributes\": [\"repairLockPartitions\", \"repairLockRevision\"]}");
        assertThat(AccessPolicy.OWNER.json(TABLE)).doesNotContain("repairLock");
    }

    @Test
    void queriesReachTheIndexes() {
        for (AccessPolicy role : AccessPolicy.values()) {
            assertThat(role.json(TABLE)).contains("\"Action\": [\"dynamodb:Query\"]", TABLE + "/index/*");
        }
    }
}
