package dev.shelfmark.compat.releases;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.cli.ResultFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The backups and the restores' plans that releases have written open with every one of their values. */
final class RestoreFilesTest {

    @TempDir
    Path directory;

    @Test
    void aBackupOpensWhole() throws IOException {
        assertOpensWhole("backup.json", SettingsBackup.class);
    }

    @Test
    void aPlanOpensWhole() throws IOException {
        assertOpensWhole("plan.json", Plan.class);
    }

    private void assertOpensWhole(String name, Class<?> type) throws IOException {
        for (Path recorded : Releases.recorded(name)) {
            Path again = directory.resolve(name);
            JsonFile.write(new ResultFile("--file", again), JsonFile.read(recorded, type, "an earlier release"));

            assertThat(values(recorded)).hasSizeGreaterThan(50).isSubsetOf(values(again));
        }
    }

    private static Set<String> values(Path file) throws IOException {
        Set<String> values = new HashSet<>();
        collect("", new ObjectMapper().readTree(file.toFile()), values);
        values.removeIf(value -> value.startsWith("/version="));
        return values;
    }

    /** Lists of plain values are sets in these files, so their order does not count. */
    private static void collect(String path, JsonNode node, Set<String> values) {
        if (node.isValueNode()) {
            values.add(path + "=" + node);
        } else if (node.isObject()) {
            node.properties().forEach(field -> collect(path + "/" + field.getKey(), field.getValue(), values));
        } else {
            for (int i = 0; i < node.size(); i++) {
                collect(node.get(i).isValueNode() ? path : path + "/" + i, node.get(i), values);
            }
        }
    }
}
