package dev.shelfmark.audit.internal;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Creates streams that only read what their consumer asks for. */
final class LazyStreams {

    private LazyStreams() {}

    /**
     * Returns the items of each part, one part after the other, and translates the store's failures. {@link Stream#flatMap}
     * would not do, because it reads a whole part into memory if the consumer uses {@link Stream#iterator}.
     */
    static <P, T> Stream<T> flatten(Iterator<P> parts, Function<P, Iterator<T>> itemsOf) {
        Spliterator<T> items =
                new Spliterators.AbstractSpliterator<>(Long.MAX_VALUE, Spliterator.ORDERED | Spliterator.NONNULL) {
                    private Iterator<T> current = Collections.emptyIterator();

                    @Override
                    public boolean tryAdvance(Consumer<? super T> action) {
                        boolean found = Failures.translating(this::findNext);
                        if (found) {
                            action.accept(current.next());
                        }
                        return found;
                    }

                    private boolean findNext() {
                        while (!current.hasNext() && parts.hasNext()) {
                            current = itemsOf.apply(parts.next());
                        }
                        return current.hasNext();
                    }
                };
        return StreamSupport.stream(items, false);
    }

    static <T> Stream<T> of(Iterable<T> items) {
        return flatten(List.of(items).iterator(), Iterable::iterator);
    }

    /** Returns the items in lists of at most this size. */
    static <T> Iterator<List<T>> batches(Iterator<T> items, int size) {
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return items.hasNext();
            }

            @Override
            public List<T> next() {
                List<T> batch = new ArrayList<>(List.of(items.next()));
                while (batch.size() < size && items.hasNext()) {
                    batch.add(items.next());
                }
                return batch;
            }
        };
    }
}
