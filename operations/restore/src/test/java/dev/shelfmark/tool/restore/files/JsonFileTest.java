package dev.shelfmark.tool.restore.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.tool.restore.files.SettingsBackup.Log;
import dev.shelfmark.tool.restore.files.SettingsBackup.Position;
import dev.shelfmark.tool.restore.files.SettingsBackup.SavedRecord;
import dev.shelfmark.tool.support.cli.ResultFile;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The formats of a backup and a plan, their limits, and the errors for damaged files. */
final class JsonFileTest {
    private static final String BACKUP_2 = """
            {"version": 2, "clusterId": "lost", "bootstrapServers": "old:9092", "takenAtMs": 7,
             "topics": [{"name": "orders", "id": "id", "replicationFactor": 3,
               "config": {"retention.ms": "5"}, "inherited": [],
               "partitions": [{"start": 10,
                               "end": 20}],
               "records": []}],
             "acls": [], "quotas": [{"entity": {"user": null}, "values": {"producer_byte_rate": 1.0}}],
             "groups": {"billing": [{"topic": "orders", "partition": 0, "offset": 15, "leaderEpoch": 1, "metadata": ""}]}}
            """;

    private static final Map<String, List<Position>> BILLING =
            Map.of("billing", List.of(new Position("orders", 0, 15, 1, "")));

    private final Path file;

    JsonFileTest(@TempDir Path directory) {
        file = directory.resolve("settings.json");
    }

    private SettingsBackup read() {
        return JsonFile.read(file, SettingsBackup.class, "backup-settings");
    }

    private static SettingsBackup backupWith(List<SavedRecord> records) {
        var topic = new SettingsBackup.Topic("orders", "id", 1, Map.of(), Set.of(), List.of(new Log(1, 9, 5)), records);
        var settings = Map.of("billing", Map.of("share.isolation.level", "read_committed"));
        return new SettingsBackup(
                JsonFile.VERSION,
                "lost",
                "",
                7,
                List.of(topic),
                List.of(),
                List.of(),
                Map.of(),
                BILLING,
                settings,
                List.of());
    }

    @Test
    void aBackupOfFormat2IsRead() throws IOException {
        Files.writeString(file, BACKUP_2);

        SettingsBackup backup = read();

        assertThat(backup.version()).isEqualTo(2);
        assertThat(backup.topics().get(0).partitions()).containsExactly(new Log(10, 20, -1));
        assertThat(backup.groups()).isEqualTo(BILLING);
        assertThat(backup.shareGroups()).isEmpty();
    }

    @Test
    void aPlanOfFormat2IsRead() throws IOException {
        Files.writeString(file, """
                {"version": 2, "lostClusterId": "lost", "clusterId": "new", "firstProducerId": 9,
                 "topics": [{"name": "orders", "id": "id", "config": {}, "retention": {}, "inherited": [], "records": [],
                   "partitions": [{"topic": "orders", "topicId": "id", "number": 0, "replicas": [1], "savedEnd": 20,
                     "log": {"start": 10, "end": 18, "epochs": {"1": 10}, "leaderEpoch": 1000, "segments": 2,
                             "bytes": 5, "version": 4}}]}],
                 "acls": [], "quotas": [],
                 "groups": {"billing": [{"topic": "orders", "partition": 0, "offset": 15, "leaderEpoch": 1, "metadata": ""}]}}
                """);

        Plan plan = JsonFile.read(file, Plan.class, "restore cluster");

        assertThat(plan.tiered().get(0).log().end()).isEqualTo(18);
        assertThat(plan.groups()).isEqualTo(BILLING);
        assertThat(plan.metadataTopicPartitions()).isEqualTo(Plan.UNKNOWN_PARTITIONS);
    }

    @Test
    void aBackupIsReadAsItWasWritten() {
        JsonFile.write(new ResultFile("--file", file), backupWith(List.of()));

        assertThat(read()).isEqualTo(backupWith(List.of()));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            "end": 20      | "end": 20,              | at line 5, column 30, this is not valid JSON
            "start"        | "strat"                 | at line 4, column 20, the key "strat" is unknown
            "inherited"    | "inheritted"            | at line 3, column 37, the key "inheritted" is unknown
            "start": 10    | "start": "ten"          | at line 4, column 20, the value of /topics/0/partitions/0/start is not valid
            "start": 10    | "start": null           | at line 4, column 20, the value of /topics/0/partitions/0/start is not valid
            "start": 10,   | ''                      | /topics/0/partitions/0/start is missing
            "acls": []     | "acls": [null]          | at line 7, column 11, the value of /acls/0 is not valid
            "acls": []     | "acls": [], "acls": []  | at line 7
            ""}]}}         | ""}]}                   | the file ends too early
            ""}]}}         | ""}]}} {}               | at line 8
            "version": 2   | "version": 3            | /topics/0/partitions/0/tieredEnd is missing
            "version": 2   | "version": 4            | in format 2 or 3
            """)
    void aMistakeIsNamedWithItsLine(String right, String wrong, String message) throws IOException {
        Files.writeString(file, BACKUP_2.replace(right, wrong));

        assertThatThrownBy(this::read).hasMessageStartingWith(file.toString()).hasMessageContaining(message);
    }

    @Test
    void aFileOfAnotherKindIsNotQuoted() throws IOException {
        Files.writeString(file, "hunter2\n");

        assertThatThrownBy(this::read).hasMessageContaining("at line 1").hasMessageNotContaining("hunter2");
    }

    @Test
    void aLargerFileOrAnEndlessOneIsRefusedAtOnce() throws IOException {
        try (RandomAccessFile sparse = new RandomAccessFile(file.toFile(), "rw")) {
            sparse.setLength(JsonFile.MAX_BACKUP_BYTES + 1L);
        }

        assertThatThrownBy(this::read).hasMessageStartingWith(file + " is larger than the limit of 256");
        assertThatThrownBy(() -> JsonFile.read(Path.of("/dev/zero"), Plan.class, "restore cluster"))
                .hasMessageStartingWith("/dev/zero is damaged");
    }

    @Test
    void whateverIsWrittenCanBeRead() {
        var largest = new SavedRecord(0, 1, new byte[1], new byte[16_000_000], List.of());
        ResultFile result = new ResultFile("--file", file);
        JsonFile.write(result, backupWith(List.of(largest)));

        assertThatThrownBy(() -> JsonFile.write(result, backupWith(Collections.nCopies(13, largest))))
                .hasMessageContaining("a restore reads at most 256");

        assertThat(read().topics().get(0).records())
                .singleElement()
                .satisfies(saved -> assertThat(saved.value().length).isEqualTo(16_000_000));
    }
}
