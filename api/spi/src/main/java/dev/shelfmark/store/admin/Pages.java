package dev.shelfmark.store.admin;

import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.CatalogueListing.Found;
import dev.shelfmark.store.admin.CatalogueListing.Page;
import dev.shelfmark.store.admin.CatalogueListing.Unreadable;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the rows of a {@link CatalogueListing}, across all its pages. A page is read when the iteration reaches
 * it, so one page is in memory at a time, and a loop that ends early reads no further. Each iteration starts at the
 * first page.
 *
 * <p>The iterator throws what the listing throws. An unreadable row ends it with {@link StoreException.Corrupt}, unless
 * {@link #onUnreadable} says what to do with such rows.
 */
public final class Pages<T> implements Iterable<T> {

    private final Function<@Nullable String, Page<T>> read;
    private final Consumer<Unreadable<T>> unreadable;

    private Pages(Function<@Nullable String, Page<T>> read, Consumer<Unreadable<T>> unreadable) {
        this.read = read;
        this.unreadable = unreadable;
    }

    /**
     * Creates an iterable from a function that reads one page. The function receives {@link Page#next} of the previous
     * page, or null for the first page.
     */
    public static <T> Pages<T> of(Function<@Nullable String, Page<T>> read) {
        return new Pages<>(read, row -> {
            throw new StoreException.Corrupt("cannot read the row of " + row.id() + ": " + row.reason(), null);
        });
    }

    /**
     * Returns the readable rows. When the iteration reaches an unreadable row, it calls the handler instead of
     * throwing.
     */
    public Pages<T> onUnreadable(Consumer<Unreadable<T>> handler) {
        return new Pages<>(read, handler);
    }

    /**
     * Returns the same rows, and runs an action before each page is read. The action may show progress, or throw to
     * abort the iteration.
     */
    public Pages<T> beforeEachPage(Runnable action) {
        Function<@Nullable String, Page<T>> announced = after -> {
            action.run();
            return read.apply(after);
        };
        return new Pages<>(announced, unreadable);
    }

    @Override
    public Iterator<T> iterator() {
        return new Iterator<>() {
            private Page<T> page = read.apply(null);
            private int position;

            @Override
            public boolean hasNext() {
                while (position < page.items().size() || page.next() != null) {
                    if (position == page.items().size()) {
                        page = read.apply(page.next());
                        position = 0;
                    } else if (page.items().get(position) instanceof Unreadable<T> row) {
                        unreadable.accept(row);
                        position++;
                    } else {
                        return true;
                    }
                }
                return false;
            }

            @Override
            public T next() {
                if (!hasNext()) {
                    throw new NoSuchElementException();
                }
                return ((Found<T>) page.items().get(position++)).value();
            }
        };
    }
}
