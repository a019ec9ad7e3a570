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
import org.jspecify.annotations.Nullable;

/** Creates streams that only read what their consumer asks for. */
final class LazyStreams {

    private LazyStreams() {}

    /**
     * Returns the items of each part, one part after the other, and translates the store's failures. {@link Stream#flatMap}
     * is unsuitable, because it reads a whole part into memory if the consumer uses {@link Stream#iterator}.
     */
    static <P, T> Stream<T> flatten(Iterator<P> parts, Function<P, Iterator<T>> itemsOf) {
        return flatten(parts, itemsOf, () -> {});
    }

    /** Like {@link #flatten(Iterator, Function)}, with a check that runs after the last item and may fail the stream. */
    static <P, T> Stream<T> flatten(Iterator<P> parts, Function<P, Iterator<T>> itemsOf, Runnable atEnd) {
        return StreamSupport.stream(new Flattened<>(parts, itemsOf, atEnd), false);
    }

    private static final class Flattened<P, T> extends Spliterators.AbstractSpliterator<T> {

        private final Iterator<P> parts;
        private final Function<P, Iterator<T>> itemsOf;
        private final Runnable atEnd;
        private Iterator<T> current = Collections.emptyIterator();
        private @Nullable RuntimeException failure;

        Flattened(Iterator<P> parts, Function<P, Iterator<T>> itemsOf, Runnable atEnd) {
            super(Long.MAX_VALUE, ORDERED | NONNULL);
            this.parts = parts;
            this.itemsOf = itemsOf;
            this.atEnd = atEnd;
        }

        @Override
        public boolean tryAdvance(Consumer<? super T> action) {
            boolean found = findNextOrFail();
            if (found) {
                action.accept(current.next());
            }
            return found;
        }

        /**
         * Once a request has failed, all later calls fail too. Otherwise a consumer that tried again would silently
         * skip the part that failed.
         */
        private boolean findNextOrFail() {
            if (failure != null) {
                throw failure;
            }
            try {
                return Failures.translating(this::findNext);
            } catch (RuntimeException e) {
                failure = e;
                throw e;
            }
        }

        private boolean findNext() {
            while (!current.hasNext() && parts.hasNext()) {
                current = itemsOf.apply(parts.next());
            }
            if (current.hasNext()) {
                return true;
            }
            atEnd.run();
            return false;
        }

        /** Never splits, because a parallel stream would read ever larger batches into memory. */
        @Override
        public @Nullable Spliterator<T> trySplit() {
            return null;
        }
    }

    static <T> Stream<T> of(Iterable<T> items) {
        return flatten(List.of(items).iterator(), Iterable::iterator);
    }

    /** Groups the items into lists of at most the given size. */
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
