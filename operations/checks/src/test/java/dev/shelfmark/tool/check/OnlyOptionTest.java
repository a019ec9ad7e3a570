package dev.shelfmark.tool.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class OnlyOptionTest extends TieredCluster {

    OnlyOptionTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
    }

    @Test
    void askingForGapsShowsTheMissingObjectsThatStandForOne() {
        whole(segment(0, 99));
        row(segment(100, 199));
        whole(segment(200, 299));

        assertThat(check(" --only GAP").exits(1).out()).contains("MISSING_OBJECT");
    }
}
