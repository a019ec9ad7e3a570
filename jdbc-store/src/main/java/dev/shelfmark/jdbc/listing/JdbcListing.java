package dev.shelfmark.jdbc.listing;

import dev.shelfmark.jdbc.cluster.ClusterDao;
import dev.shelfmark.jdbc.connection.Database;
import dev.shelfmark.jdbc.connection.Request;
import dev.shelfmark.jdbc.connection.SchemaName;
import dev.shelfmark.jdbc.listing.ListingDao.Positioned;
import dev.shelfmark.jdbc.schema.SchemaDao;
import dev.shelfmark.jdbc.schema.SchemaVersion;
import dev.shelfmark.jdbc.schema.ServerStatus;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.store.cluster.ClusterRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jdbi.v3.core.Handle;
import org.jspecify.annotations.Nullable;

/** Listings on PostgreSQL. Each page is one statement, so no snapshot or lock outlives a page. */
public final class JdbcListing implements CatalogueListing {

    private final CatalogueStore store;
    private final Database database;
    private final SchemaName schema;

    public JdbcListing(CatalogueStore store, Database database, SchemaName schema) {
        this.store = store;
        this.database = database;
        this.schema = schema;
    }

    @Override
    public void verify() {
        int found = database.request(
                Request.read("verify", ""),
                unused -> 1,
                handle -> handle.attach(SchemaDao.class).version());
        SchemaVersion.CURRENT.require(found, schema);
        Optional<String> hidden = database.request(
                Request.read("verify", ""),
                unused -> 1,
                handle -> Optional.ofNullable(handle.attach(SchemaDao.class).hidden(schema.name())));
        if (hidden.isPresent()) {
            throw ServerStatus.hidden(hidden.get(), schema);
        }
    }

    @Override
    public List<ClusterRecord> clusters() {
        return database.request(
                Request.read("clusters", ""),
                List::size,
                handle -> handle.attach(ClusterDao.class).all());
    }

    @Override
    public Page<PartitionSummary> partitions(String clusterId, @Nullable String after, int limit) {
        ListingPosition position = ListingPosition.parse(after);
        return page(
                Request.read("list.partitions", clusterId),
                limit,
                (handle, rows) -> handle.attach(ListingDao.class)
                        .partitions(clusterId, position.id(), (int) position.number(), rows));
    }

    @Override
    public Page<SegmentRecord> segments(PartitionKey key, Kept kept, @Nullable String after, int limit) {
        ListingPosition position = ListingPosition.parse(after);
        return page(Request.read("list.segments", key), limit, (handle, rows) -> {
            ListingDao dao = handle.attach(ListingDao.class);
            return kept == Kept.LIVE
                    ? dao.live(key, position.number(), position.id(), rows)
                    : dao.deleted(key, position.number(), position.id(), rows);
        });
    }

    @Override
    public Page<RecordedChange> history(PartitionKey key, @Nullable String after, int limit) {
        long afterVersion = after == null ? 0 : Long.parseLong(after);
        return page(
                Request.read("list.history", key),
                limit,
                (handle, rows) -> handle.attach(ListingDao.class).history(key, afterVersion, rows));
    }

    private interface Rows<T> {
        List<Positioned<T>> read(Handle handle, int limit);
    }

    /** Reads one row more than the page holds, to see whether there is another page. */
    private <T> Page<T> page(Request request, int limit, Rows<T> rows) {
        int size = Math.min(limit, MAX_PAGE);
        List<Positioned<T>> found = database.request(request, List::size, handle -> rows.read(handle, size + 1));
        List<Listed<T>> items = new ArrayList<>();
        found.stream().limit(size).forEach(row -> items.add(row.item()));
        return new Page<>(items, found.size() > size ? found.get(size - 1).position() : null);
    }

    @Override
    public PartitionHead read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
        return store.read(key, selection, segments);
    }

    @Override
    public void close() {
        store.close();
    }
}
