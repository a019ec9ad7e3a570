package dev.shelfmark.jdbc.listing;

import dev.shelfmark.jdbc.connection.RowReader;
import dev.shelfmark.jdbc.partition.SegmentColumns;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing.Found;
import dev.shelfmark.store.admin.CatalogueListing.Listed;
import dev.shelfmark.store.admin.CatalogueListing.Unreadable;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.UUID;
import java.util.function.Supplier;

/** A row and its position in a listing, which is known even if the row is unreadable. */
record ListedRow<T>(Position position, Listed<T> item) {

    static <T> ListedRow<T> read(Position position, Supplier<String> id, ResultSet row, RowReader<T> reader)
            throws SQLException {
        try {
            return new ListedRow<>(position, new Found<>(reader.read(row)));
        } catch (StoreException.Corrupt | IllegalArgumentException e) {
            return new ListedRow<>(position, new Unreadable<>(id.get(), String.valueOf(e.getMessage())));
        }
    }

    static ListedRow<SegmentRecord> segment(ResultSet row) throws SQLException {
        UUID id = row.getObject("segment_id", UUID.class);
        return read(new Position(row.getLong("start_offset"), id), () -> TextualId.of(id), row, SegmentColumns::read);
    }
}
