package dev.shelfmark.tool.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The storage plugin's prefix has changed from old/ to prod/, and the first row names the former one. */
final class ChangedPrefixTest extends TieredCluster {
    private static final List<String> FILES = List.of("log", "indexes", "rsm-manifest");

    /** One field, with the tag of OBJECT_PREFIX, its size, and the text after its length + 1. */
    private static final CustomMetadata OLD = CustomMetadata.of(new byte[] {1, 1, 5, 5, 'o', 'l', 'd', '/'});

    private final SegmentRecord first;

    ChangedPrefixTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        first = whole(segment(0, 99).toBuilder().customMetadata(OLD).build());
        whole(segment(100, 199));
        for (String file : FILES) {
            write(former(file), Files.readAllBytes(object(orders, first, file)), MONTH_AGO);
        }
    }

    private Path former(String file) {
        return bucket.resolve("old").resolve(bucket.resolve("prod").relativize(object(orders, first, file)));
    }

    @Test
    void objectsThatAreOnlyBelowTheFormerPrefixAreALossThatIsNotRetired() throws IOException {
        check(" --compare").exits(0);
        for (String file : FILES) {
            Files.delete(object(orders, first, file));
        }

        for (String depth : List.of("", " --compare")) {
            assertThat(check(depth).exits(1).out()).contains(",loss,", "'old/'", "'prod/'");
        }
        repair(" --yes --retire orders").exits(1);
        assertThat(state(first)).isEqualTo(SegmentState.COPY_SEGMENT_FINISHED);
    }

    @Test
    void objectsMovedToTheNewPrefixAreALossThatIsNotRetired() throws IOException {
        for (String file : FILES) {
            Files.delete(former(file));
        }

        assertThat(check("").exits(1).out()).contains(",loss,", "'old/'", "'prod/'");
        repair(" --yes --retire orders").exits(1);
        assertThat(state(first)).isEqualTo(SegmentState.COPY_SEGMENT_FINISHED);
    }
}
