package dev.shelfmark.servers;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The step that the build runs before any test, started as the build starts it. */
@Timeout(240)
@Tag("dynamodb")
final class MachineTest {

    @Test
    void anUnresponsiveRegistryGivesOneErrorWithTheAlternatives(@TempDir Path cache) throws Exception {
        Path output = cache.resolve("output");
        ProcessBuilder step = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        // Root would use the machine's cache, which may have the emulator.
                        "-Duser.name=newcomer",
                        "-Dxdg.cache.home=" + cache,
                        "src/main/java/dev/shelfmark/servers/Machine.java")
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        Map<String, String> environment = step.environment();
        environment.keySet().removeIf(name -> name.matches("(?i)(compat_dynamodb|npm_config)_.*"));
        environment.put("npm_config_registry", "http://127.0.0.1:1");
        environment.put("npm_config_fetch_retries", "0");
        environment.put("npm_config_cache", cache.resolve("npm").toString());

        assertThat(step.start().waitFor()).isEqualTo(1);
        assertThat(Files.readString(output))
                .containsOnlyOnce("error: npm could not install")
                .contains("-Dcompat.skip=dynamodb");
    }
}
