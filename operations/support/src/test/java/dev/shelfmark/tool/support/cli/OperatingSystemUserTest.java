package dev.shelfmark.tool.support.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OperatingSystemUserTest {
    @Test
    void aUserWithoutAnAccountIsNamedByItsId(@TempDir Path own) {
        assertThat(OperatingSystemUser.name("ada", own)).isEqualTo("ada");
        assertThat(OperatingSystemUser.name("?", own)).matches("uid \\d+");
        assertThat(OperatingSystemUser.name("?", own.resolve("missing"))).isEqualTo("an unknown user");
    }
}
