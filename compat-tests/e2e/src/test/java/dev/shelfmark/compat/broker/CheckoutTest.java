package dev.shelfmark.compat.broker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The builds of earlier versions stay in {@code target}, and the tests must not run those. */
final class CheckoutTest {

    @Test
    void theHighestVersionIsChosenByItsNumbers(@TempDir Path module) throws IOException {
        for (String version : List.of("0.9.9", "0.9.10-SNAPSHOT", "0.9.10", "0.9.2", "sources")) {
            Files.createDirectories(module.resolve("target/shelfmark-" + version));
        }

        assertThat(Checkout.built(module.toString(), "shelfmark-")).hasFileName("shelfmark-0.9.10");
    }
}
