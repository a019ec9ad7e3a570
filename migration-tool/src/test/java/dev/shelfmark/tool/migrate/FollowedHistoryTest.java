package dev.shelfmark.tool.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.shelfmark.audit.AuditException;
import dev.shelfmark.audit.Catalogue;
import dev.shelfmark.audit.Change;
import dev.shelfmark.audit.Changes;
import dev.shelfmark.audit.Filter;
import dev.shelfmark.audit.HistoryGapException;
import dev.shelfmark.audit.Partition;
import dev.shelfmark.audit.Segment;
import dev.shelfmark.audit.internal.ListingCatalogue;
import dev.shelfmark.store.CatalogueStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an audit tool that follows the history sees of migrations and rollbacks. */
class FollowedHistoryTest extends MigratingCluster {

    private final Catalogue catalogue;
    private String position;

    FollowedHistoryTest(@TempDir Path directory) throws IOException {
        super(directory);
        migrate("--import-only").exits(0);
        CatalogueStore store = shell.store();
        catalogue = ListingCatalogue.of(store, store.listing(), Clock.systemUTC());
        position = catalogue.oldestPosition(Filter.all());
    }

    private List<Change> poll() {
        Changes changes = catalogue.changesAfter(position);
        position = changes.position();
        return changes.changes();
    }

    private void assertOutdated() {
        assertThat(assertThrows(AuditException.class, this::poll).kind()).isEqualTo(AuditException.Kind.OUTDATED);
    }

    @Test
    void onlyTheReturnAfterARollbackIsAGap() {
        assertOutdated();
        history.write(30);
        migrate().exits(0);
        assertThat(poll()).isEmpty();

        rollback().exits(0);
        assertOutdated();
        Segment expired =
                catalogue.allowingOutdated().segments(Filter.all()).findFirst().orElseThrow();
        deleteInTopic(expired);
        migrate().exits(0);

        HistoryGapException gap = assertThrows(HistoryGapException.class, this::poll);
        assertThat(gap.partitions()).containsExactly(expired.partition());
        position = gap.position();
        assertThat(poll()).isEmpty();
    }

    private void deleteInTopic(Segment segment) {
        Partition partition = segment.partition();
        RemoteLogSegmentId id = new RemoteLogSegmentId(
                new TopicIdPartition(Uuid.fromString(partition.topicId()), partition.number(), partition.topic()),
                Uuid.fromString(segment.id()));
        for (RemoteLogSegmentState state :
                List.of(RemoteLogSegmentState.DELETE_SEGMENT_STARTED, RemoteLogSegmentState.DELETE_SEGMENT_FINISHED)) {
            shell.brokers.write(new RemoteLogSegmentMetadataUpdate(id, 2_000_000, Optional.empty(), state, 1));
        }
    }
}
