package dev.shelfmark.tool.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Anybody with a broker's login can put a line break into a topic's name in the catalogue. */
final class ForgedNamesTest {

    private static final String FORGED = "FORGED";

    @Test
    void aLineBreakInABrokersRefusalBeginsNoLine(@TempDir Path directory) throws IOException {
        Shell shell = new Shell(directory);
        shell.registered();
        shell.store().initCatalogueId(Shell.CLUSTER, "id");
        shell.store().putRegistration(Shell.CLUSTER, 1, Shell.refusing(Shell.NOW, "no\n" + FORGED));

        for (String command : List.of("state", "check")) {
            assertThat(shell.runConfigured(command).terminal().lines())
                    .as(command)
                    .anyMatch(line -> line.contains(FORGED))
                    .noneMatch(line -> line.strip().startsWith(FORGED));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "explain ID",
                "explain ordersFORGED",
                "topics",
                "topics --topic ordersFORGED",
                "segments",
                "segments --topic ID --partition 9",
                "segments --topic ID --offset 150",
                "history",
                "state delete CLUSTER",
                "check",
                "check --bootstrap-server b:1",
                "repair --bootstrap-server b:1"
            })
    void aLineBreakInANameBeginsNoLine(String command, @TempDir Path directory) throws IOException {
        Shell shell = new Shell(directory);
        shell.registered();
        AuditFixture withGap = AuditFixture.of(shell.store(), "orders\n" + FORGED, 0)
                .put(AuditFixture.finished(0, 0, 99), AuditFixture.finished(0, 200, 299));

        String shown = shell.runConfigured(command.replace("CLUSTER", Shell.CLUSTER)
                        .replace("ID", TextualId.of(withGap.key().topicId())))
                .terminal();

        assertThat(shown.lines()).isNotEmpty().noneMatch(line -> line.startsWith(FORGED));
    }
}
