package dev.shelfmark.tool.check.run;

import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.tool.check.snapshot.CheckOptions;
import dev.shelfmark.tool.check.snapshot.Sources;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.StoreHandle;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.kafka.Brokers;
import org.jspecify.annotations.Nullable;

/** Builds the {@link ConsistencyChecker} for every command. */
public final class Checkers {

    private final PartitionFilter filter;
    private final @Nullable Brokers brokers;
    private final CheckOptions options;
    private final ToolContext context;
    private final ProgressDisplay progress;

    /** @param brokers null if none are configured. They are only asked about their own cluster */
    public Checkers(
            PartitionFilter filter,
            @Nullable Brokers brokers,
            CheckOptions options,
            ToolContext context,
            ProgressDisplay progress) {
        this.filter = filter;
        this.brokers = brokers;
        this.options = options;
        this.context = context;
        this.progress = progress;
    }

    /** Returns a checker for a command's store, which it reads through a listing that the caller may have throttled. */
    public ConsistencyChecker of(String clusterId, StoreHandle store, CatalogueListing listing) {
        options.expect(store.retention());
        return build(
                clusterId,
                listing,
                store.administration(),
                store.copy().orElse(null),
                store.outdated().orElse(null));
    }

    public ConsistencyChecker ofCatalogue(String clusterId, CatalogueListing listing, StoreAdministration store) {
        return build(clusterId, listing, store, null, null);
    }

    /** Returns a checker for a copy that stands in for an outdated store, if there is one. */
    public ConsistencyChecker ofCopy(String clusterId, TopicCopy copy, @Nullable StoreHandle outdated) {
        return ofCopy(clusterId, copy, copy, outdated);
    }

    /** Does the same, but reads the rows through a listing that adds to the copy. */
    public ConsistencyChecker ofCopy(
            String clusterId, TopicCopy copy, CatalogueListing listing, @Nullable StoreHandle outdated) {
        return build(clusterId, listing, copy.store().administration(), copy, outdated);
    }

    private ConsistencyChecker build(
            String clusterId,
            CatalogueListing listing,
            StoreAdministration store,
            @Nullable TopicCopy copy,
            @Nullable StoreHandle outdated) {
        Brokers own = brokers != null && brokers.clusterId().equals(clusterId) ? brokers : null;
        Sources sources = new Sources(clusterId, filter, listing, store, own, options.onlyReads(), copy, outdated);
        return new ConsistencyChecker(sources, options, context, progress);
    }
}
