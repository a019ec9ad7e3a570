package dev.shelfmark.tool.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.TieredCluster;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker's row that cannot be read may have held a pause or a quarantine, so it counts as a pause. */
final class UnreadableCoordinationTest extends TieredCluster {

    UnreadableCoordinationTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        shell.store().initCatalogueId(Shell.CLUSTER, "id");
        whole(segment(0, 99));
        localStart(200);
        shell.provider.hasUnreadableCoordination = true;
    }

    @Test
    void unreadableCoordinationStateIsReportedAndRepaired() {
        SegmentRecord lost = upload(segment(100, 199));
        assertThat(shell.runConfigured("state").exits(0).err()).contains("the row of broker 2");
        assertThat(check("").exits(1).out()).contains("CLUSTER_PAUSED", "the row of broker 2");
        assertThat(clean("").exits(1).err()).contains("no object may be deleted");
        repair("").exits(0);
        assertThat(shell.provider.discardedIn).isEmpty();

        repair(" --yes").exits(0);

        assertThat(shell.provider.discardedIn).containsExactly(ClusterState.RECOVERING);
        assertThat(state(lost)).isEqualTo(SegmentState.COPY_SEGMENT_FINISHED);
        assertThat(shell.store().coordination(Shell.CLUSTER).orElseThrow().replaces())
                .containsExactly("id");
        check("").exits(0);
    }

    @Test
    void theCatalogueStaysPausedUnlessItIsProvedComplete() {
        assertThat(repair(" --yes").exits(1).err()).contains("could not resume it", "Nothing was changed");

        assertThat(shell.provider.discardedIn).isEmpty();
        assertThat(check("").exits(1).out()).contains("CLUSTER_PAUSED", "the row of broker 2");
    }
}
