package dev.shelfmark.tool.monitor;

import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.tool.check.run.Checkers;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.snapshot.CheckOptions;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.SelectionOptions;
import dev.shelfmark.tool.support.cli.StoreHandle;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects each check to the brokers and the catalogue. Every check gets new connections, so that nothing is left over
 * from an outage, and password files are read again. Only the copy of Kafka's metadata topic is kept, because it would
 * otherwise have to be read from its beginning. Thread-safe.
 */
final class Connections implements AutoCloseable {

    /** A copy of the metadata topic, with the client through which it is read. */
    private static final class Copy {
        private final Brokers brokers;
        private final TopicCopy topic;
        private final boolean topicExists;

        Copy(Brokers brokers, TopicCopy topic, boolean topicExists) {
            this.brokers = brokers;
            this.topic = topic;
            this.topicExists = topicExists;
        }

        void close() {
            try (brokers) {
                topic.close();
            }
        }
    }

    private final ToolContext context;
    private final PrintWriter err;
    private final BrokerOptions brokerOptions;
    private final SelectionOptions selection;
    private final @Nullable Supplier<StoreHandle> stores;
    private final TopicCopy.Opener opener;
    private volatile @Nullable Copy copy;
    private volatile boolean renew;
    private final AtomicInteger copies = new AtomicInteger();

    /** @param stores null to follow Kafka's metadata topic, which we also do while it is the source of truth */
    Connections(
            ToolContext context,
            PrintWriter err,
            BrokerOptions brokerOptions,
            SelectionOptions selection,
            @Nullable Supplier<StoreHandle> stores,
            TopicCopy.Opener opener) {
        this.context = context;
        this.err = err;
        this.brokerOptions = brokerOptions;
        this.selection = selection;
        this.stores = stores;
        this.opener = opener;
    }

    ToolContext context() {
        return context;
    }

    Instant now() {
        return context.now();
    }

    /** The partitions that the operator has selected. */
    PartitionFilter selected() {
        return selection.filter();
    }

    /** Returns a new client, which the caller closes. */
    Brokers brokers() {
        return Objects.requireNonNull(brokerOptions.connect(context, selected().cluster()));
    }

    /** Runs something with a checker for these partitions, and disconnects. */
    <T> T withChecker(PartitionFilter filter, CheckOptions options, Function<ConsistencyChecker, T> check) {
        try (Brokers brokers = brokers()) {
            String clusterId = brokers.clusterId();
            Checkers checkers = new Checkers(filter, brokers, options, context, quietProgress());
            if (stores == null) {
                return check.apply(checkers.ofCopy(
                        clusterId, currentCopy(brokers.metadataTopic().exists()), null));
            }
            StoreHandle store = stores.get();
            try {
                CatalogueListing listing = selection.openListing(store);
                if (store.whyOutdated(clusterId, brokers).isPresent()) {
                    return check.apply(checkers.ofCopy(
                            clusterId, currentCopy(brokers.metadataTopic().exists()), store));
                }
                dropCopy();
                return check.apply(checkers.of(clusterId, store, listing));
            } finally {
                store.close();
            }
        }
    }

    /** After a cutover, the catalogue takes over from the copy. */
    private synchronized void dropCopy() {
        if (copy != null) {
            close();
            copies.incrementAndGet();
        }
    }

    /** Makes the next check begin as a new process would, with new clients and a new copy. */
    void renew() {
        renew = true;
    }

    /** How often the source has changed. The catalogue and each copy number the partitions' versions in their own way. */
    int copies() {
        return copies.get();
    }

    /** Returns the copy, after it has caught up with the topic. */
    private synchronized TopicCopy currentCopy(boolean topicExists) {
        Copy current = copy;
        boolean isUsable = current != null && current.topicExists == topicExists && !renew;
        TopicCopy topic = current != null && isUsable && current.topic.refresh() ? current.topic : newCopy(topicExists);
        topic.catchUp();
        return topic;
    }

    private TopicCopy newCopy(boolean topicExists) {
        close();
        renew = false;
        copies.incrementAndGet();
        Brokers brokers = brokers();
        try {
            TopicCopy topic = opener.copyMetadataTopic(brokers, quietProgress());
            copy = new Copy(brokers, topic, topicExists);
            return topic;
        } catch (RuntimeException e) {
            brokers.close();
            throw e;
        }
    }

    /** Lets the copy drop what only a comparison with the bucket needs. Call it while no such comparison runs. */
    void shrinkCopy() {
        Copy current = copy;
        if (current != null) {
            current.topic.forgetDeletions(now());
        }
    }

    private ProgressDisplay quietProgress() {
        return new ProgressDisplay(err, false, System::nanoTime);
    }

    @Override
    public void close() {
        Copy current = copy;
        copy = null;
        if (current != null) {
            current.close();
        }
    }
}
