package dev.shelfmark.tool.check.outcome;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.tool.support.kafka.Replica;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What one check sees of the tiered partitions, and what the check before it saw. {@code monitor} hands this from round
 * to round. A single run begins with nothing, and therefore cannot say how long anything has been waiting.
 */
public final class Observations {

    private final Map<PartitionKey, PartitionOutcome> earlier;
    private final Map<PartitionKey, PartitionOutcome> current = new HashMap<>();
    private final Set<Replica> earlierLate;
    private List<Replica> late = List.of();
    private final RemoteSizes sizes;
    private final KnownExcerpts excerpts;
    private final boolean isSingleRun;

    /** Begins a series of checks. */
    public Observations(RemoteSizes sizes, KnownExcerpts excerpts) {
        this(Map.of(), Set.of(), sizes, excerpts, false);
    }

    private Observations(
            Map<PartitionKey, PartitionOutcome> earlier,
            Set<Replica> earlierLate,
            RemoteSizes sizes,
            KnownExcerpts excerpts,
            boolean isSingleRun) {
        this.earlier = earlier;
        this.earlierLate = earlierLate;
        this.sizes = sizes;
        this.excerpts = excerpts;
        this.isSingleRun = isSingleRun;
    }

    /** Returns the observations of a check that no other follows. */
    public static Observations ofSingleRun() {
        return new Observations(Map.of(), Set.of(), new RemoteSizes(), new KnownExcerpts(0), true);
    }

    /** Returns the observations for the next check. Partitions that this check has not seen are forgotten. */
    public Observations next() {
        sizes.retain(current.keySet());
        excerpts.forgetUnwanted();
        return new Observations(Map.copyOf(current), Set.copyOf(late), sizes, excerpts, false);
    }

    /** Returns the observations for another attempt, after this check has failed. */
    public Observations again() {
        return new Observations(earlier, earlierLate, sizes, excerpts, false);
    }

    /** Forgets what was read from the catalogue, but not how long anything has been waiting. */
    public void forgetRows() {
        sizes.retain(Set.of());
        excerpts.clear();
    }

    /** Whether no other check follows, which could tell how long something waits. */
    public boolean isSingleRun() {
        return isSingleRun;
    }

    public KnownExcerpts excerpts() {
        return excerpts;
    }

    public PartitionOutcome earlier(PartitionKey key, String topic) {
        PartitionOutcome outcome = earlier.get(key);
        return outcome == null ? PartitionOutcome.unknown(topic) : outcome;
    }

    public void put(PartitionKey key, PartitionOutcome outcome) {
        current.put(key, outcome);
    }

    public Map<PartitionKey, PartitionOutcome> current() {
        return Collections.unmodifiableMap(current);
    }

    public Set<Replica> earlierLateReplicas() {
        return earlierLate;
    }

    public void putLateReplicas(List<Replica> replicas) {
        late = replicas;
    }

    public List<Replica> lateReplicas() {
        return late;
    }

    public RemoteSizes sizes() {
        return sizes;
    }
}
