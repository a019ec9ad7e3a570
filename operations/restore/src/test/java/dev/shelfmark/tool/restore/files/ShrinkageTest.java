package dev.shelfmark.tool.restore.files;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.restore.files.SettingsBackup.Log;
import dev.shelfmark.tool.restore.files.SettingsBackup.Position;
import dev.shelfmark.tool.restore.files.SettingsBackup.SavedRecord;
import dev.shelfmark.tool.restore.files.SettingsBackup.Topic;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which differences between two backups are marked, and which are a cluster's everyday changes. */
final class ShrinkageTest {
    private static Topic topic(String name, String id, int records) {
        var record = new SavedRecord(0, 0, new byte[1], new byte[1], List.of());
        return new Topic(
                name, id, 1, Map.of(), Set.of(), List.of(new Log(0, 10)), Collections.nCopies(records, record));
    }

    /** Each letter is a group. */
    private static Map<String, List<Position>> groups(String letters) {
        return letters.chars()
                .mapToObj(Character::toString)
                .collect(Collectors.toMap(id -> id, id -> List.of(new Position("orders", 0, 5, -1, ""))));
    }

    private static SettingsBackup backup(String groups, String shareGroups, Topic... topics) {
        return new SettingsBackup(
                JsonFile.VERSION,
                "c",
                "",
                1,
                List.of(topics),
                List.of(),
                List.of(),
                groups(groups),
                groups(shareGroups),
                Map.of(),
                List.of());
    }

    @ParameterizedTest
    @CsvSource({"abc, ab, 0", "abcd, axyz, 0", "'', '', 0", "abc, a, 1", "ab, a, 1", "a, '', 1", "a, xy, 1"})
    void groupsMayComeAndGoUnlessHalfAreLeftOrNone(String before, String after, int marked) {
        assertThat(Shrinkage.of(backup(after, ""), backup(before, ""), true)).hasSize(marked);
        assertThat(Shrinkage.of(backup("klmnop", after), backup("klmnop", before), true))
                .hasSize(marked);
    }

    /** Containers format empty disks with the cluster id that they are configured with. */
    @Test
    void aTopicThatWasCreatedAgainIsAnother() {
        assertThat(Shrinkage.of(backup("", "", topic("orders", "2", 0)), backup("", "", topic("orders", "1", 0)), true))
                .containsExactly("none of the same topics");
    }

    @Test
    void savedRecordsCountByTheirTopicsName() {
        SettingsBackup before = backup("", "", topic("orders", "1", 0), topic("_schemas", "2", 10));

        assertThat(Shrinkage.of(backup("", "", topic("orders", "1", 0), topic("_schemas", "2", 6)), before, true))
                .isEmpty();
        assertThat(Shrinkage.of(backup("", "", topic("orders", "1", 0), topic("_schemas", "3", 1)), before, true))
                .containsExactly("1 instead of 10 records of _schemas");
    }
}
