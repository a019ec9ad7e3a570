package dev.shelfmark.tool.support.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ConfigFileTest {

    @Test
    void commandParsesAFileAsABrokerDoes(@TempDir Path directory) throws IOException {
        for (Charset charset : List.of(StandardCharsets.ISO_8859_1, StandardCharsets.UTF_8)) {
            Path file = Files.writeString(
                    directory.resolve("server.properties"), "rlmm.config.jdbc.password=Schl\u00fcssel\n", charset);
            assertThat(ConfigFile.read(file).plugin().pluginSettings().get("jdbc.password"))
                    .as("written as " + charset)
                    .isEqualTo(Utils.loadProps(file.toString()).getProperty("rlmm.config.jdbc.password"));
        }
    }
}
