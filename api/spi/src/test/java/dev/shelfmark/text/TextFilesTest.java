package dev.shelfmark.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TextFilesTest {

    @TempDir
    Path directory;

    private Path file(String text, Charset charset) throws IOException {
        return Files.writeString(directory.resolve("file"), text, charset);
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void aMarkAndTheWhiteSpaceAroundAPasswordChangeNothing(Charset charset) throws IOException {
        assertThat(TextFiles.password(file("\uFEFFZoë 1 \r\nnext", charset))).isEqualTo("Zoë 1");
        assertThat(TextFiles.properties(file("\uFEFFstore=jdbc\r\n", charset))).containsOnlyKeys("store");
    }

    @Test
    void aBrokersFileIsReadAsKafkaReadsIt() throws IOException {
        assertThat(TextFiles.properties(file("ï»¿a=1\nnode.id=1\n", ISO_8859_1)))
                .containsOnlyKeys("ï»¿a", "node.id");
        assertThatThrownBy(() -> TextFiles.properties(file("\uFEFFa=1\nnode.id=1\n", UTF_16LE)))
                .hasMessageContaining("byte order mark");
    }

    @Test
    void aFileOrADevicePastTheLimitIsRefused() throws IOException {
        assertThat(TextFiles.bytes(file("1234", ISO_8859_1), 4)).hasSize(4);
        assertThatThrownBy(() -> TextFiles.bytes(file("12345", ISO_8859_1), 4))
                .hasMessageEndingWith("limit of 4 bytes");
        assertThatThrownBy(() -> TextFiles.lines(Path.of("/dev/zero"))).hasMessageEndingWith("limit of 1 MiB");
    }

    @Test
    void anErrorNamesItsLine() {
        assertThatThrownBy(() -> TextFiles.lines(file("a\r\nb\në", ISO_8859_1)))
                .hasMessage("line 3 is not valid UTF-8");
        assertThatThrownBy(() -> TextFiles.properties(file("# C:\\users\na=C:\\\\users\nb=C:\\users", ISO_8859_1)))
                .hasMessageStartingWith("line 3 has");
    }
}
