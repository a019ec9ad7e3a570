package dev.shelfmark.tool.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.restore.files.SettingsBackup.Log;
import dev.shelfmark.tool.restore.files.SettingsBackup.Position;
import dev.shelfmark.tool.restore.files.SettingsBackup.SavedRecord;
import dev.shelfmark.tool.restore.files.SettingsBackup.Topic;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which changes between two backups are losses, and which belong to a healthy cluster. */
final class SuccessionTest {
    private static final Topic ORDERS = topic("orders", "1");
    private static final Topic SCHEMAS =
            topic("_schemas", "2", new SavedRecord(0, 0, new byte[1], new byte[1], List.of()));
    private static final Set<String> NAMED = Set.of("_schemas");

    private static Topic topic(String name, String id, SavedRecord... records) {
        return new Topic(name, id, 1, Map.of(), Set.of(), List.of(new Log(0, 10)), List.of(records));
    }

    private static SettingsBackup backup(Map<String, List<Position>> shareGroups, Topic... topics) {
        return new SettingsBackup(
                JsonFile.VERSION,
                "c",
                "",
                1,
                List.of(topics),
                List.of(),
                List.of(),
                Map.of(),
                shareGroups,
                Map.of(),
                List.of());
    }

    private static SettingsBackup backup(Topic... topics) {
        return backup(Map.of(), topics);
    }

    /** Compares two backups of a cluster whose own logs prove nothing. */
    private static List<String> losses(SettingsBackup saved, SettingsBackup next, Set<String> withRecords) {
        Succession.Evidence none = new Succession.Evidence() {
            @Override
            public boolean groupsLogPredates(String group, long timeMs) {
                return false;
            }

            @Override
            public boolean clusterPredates(long timeMs) {
                return false;
            }
        };
        return Succession.losses(saved, next, withRecords, true, none).stream()
                .map(Succession.Loss::text)
                .toList();
    }

    /** Containers format empty disks with the cluster id that they are configured with. */
    @Test
    void aClusterThatWasFormattedAgainHasLostItsTopics() {
        SettingsBackup saved = backup(ORDERS, topic("payments", "3"));

        assertThat(losses(saved, backup(ORDERS), Set.of())).isEmpty();
        assertThat(losses(saved, backup(topic("orders", "4")), Set.of()))
                .containsExactly("the brokers show none of the saved topics");
    }

    @Test
    void savedRecordsGoOnlyByExpiryOrTogetherWithTheirTopicAndItsOption() {
        SettingsBackup saved = backup(ORDERS, SCHEMAS);
        SettingsBackup emptied = backup(ORDERS, topic("_schemas", "2"));

        assertThat(losses(saved, emptied, NAMED)).isEmpty();
        assertThat(losses(saved, backup(ORDERS), Set.of())).isEmpty();
        assertThat(losses(saved, emptied, Set.of())).singleElement().asString().contains("no longer names");
        for (SettingsBackup next : List.of(backup(ORDERS), backup(ORDERS, topic("_schemas", "5")))) {
            assertThat(losses(saved, next, NAMED)).singleElement().asString().contains("was deleted");
        }
    }

    @Test
    void theLastOffsetsMayGoWithTheirTopic() {
        Topic jobs = topic("jobs", "3");
        SettingsBackup saved = backup(Map.of("workers", List.of(new Position("jobs", 0, 5, -1, ""))), ORDERS, jobs);

        assertThat(losses(saved, backup(ORDERS), Set.of())).isEmpty();
        assertThat(losses(saved, backup(Map.of("workers", List.of()), ORDERS, jobs), Set.of()))
                .containsExactly("all groups have lost their offsets");
    }

    @Test
    void aTieredEndIsKeptUntilTheLogStartPassesIt() {
        Log saved = new Log(0, 10, 8);

        assertThat(Succession.continued(saved, new Log(4, 12, 0))).isEqualTo(new Log(4, 12, 8));
        assertThat(Succession.continued(saved, new Log(8, 12, 8))).isEqualTo(new Log(8, 12, -1));
    }
}
