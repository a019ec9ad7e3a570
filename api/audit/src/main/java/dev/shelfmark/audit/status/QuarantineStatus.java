package dev.shelfmark.audit.status;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The partitions that brokers have quarantined, or that a repair has locked, as of one read. It is empty if the coordination state cannot be parsed, so ask {@link Refusals} too. */
public final class QuarantineStatus {

    private static final int EXAMPLES = 5;

    private final @Nullable CoordinationState coordination;
    private final Map<PartitionKey, Set<Quarantine>> named = new LinkedHashMap<>();
    private final Map<PartitionKey, String> topicNames = new HashMap<>();
    private int omitted;

    QuarantineStatus(@Nullable CoordinationState coordination) {
        this.coordination = coordination;
        if (coordination != null) {
            coordination.quarantines().forEach(this::add);
            omitted = coordination.unlistedQuarantines();
        }
    }

    private void add(QuarantinedPartition partition) {
        named.computeIfAbsent(partition.key(), unused -> new LinkedHashSet<>()).add(partition.quarantine());
        if (!partition.topicName().isEmpty()) {
            topicNames.put(partition.key(), partition.topicName());
        }
    }

    /** Whether the catalogue has an id, which a repair lock needs. It gets one when the first broker uses it. */
    public boolean hasCatalogueId() {
        return coordination != null;
    }

    /** Whether this status and the other are about the same catalogue on the same server. */
    public boolean hasSameHistoryAs(QuarantineStatus other) {
        return coordination != null
                && other.coordination != null
                && coordination.catalogueId().equals(other.coordination.catalogueId())
                && !coordination.server().differsFrom(other.coordination.server());
    }

    /** Returns the partitions that brokers or the repair lock list, the locked ones first. Tiered storage may already have resumed for some of them. */
    public Set<PartitionKey> namedPartitions() {
        return Collections.unmodifiableSet(named.keySet());
    }

    /** Returns a lower bound for the number of quarantines that running brokers have no room to list. */
    public int omitted() {
        return omitted;
    }

    /** Returns the topic's name, if a notice has it. */
    public Optional<String> topicNameOf(PartitionKey key) {
        return Optional.ofNullable(topicNames.get(key));
    }

    /** Returns the quarantines that hold for a partition at this version. */
    public List<Quarantine> quarantinesAt(PartitionKey key, long version) {
        return named.getOrDefault(key, Set.of()).stream()
                .filter(quarantine -> !quarantine.endsAt(version))
                .toList();
    }

    /** Returns the quarantines that hold for a partition now. Reads its summary if it is named. */
    public List<Quarantine> readQuarantines(CatalogueListing listing, PartitionKey key) {
        if (!named.containsKey(key)) {
            return List.of();
        }
        try {
            return quarantinesAt(key, listing.summary(key).version());
        } catch (StoreException.Corrupt | StoreException.PartialCommit unreadable) {
            return quarantinesAt(key, 0);
        }
    }

    /** Names the quarantined partitions and their causes; empty if there are none. */
    public Optional<Problem> problem(CatalogueListing listing) {
        return problem(listing, (key, topic) -> true);
    }

    /** The same for the partitions that are selected by their key and their topic's name, which is empty if unknown. */
    public Optional<Problem> problem(CatalogueListing listing, BiPredicate<PartitionKey, String> selected) {
        List<String> partitions = new ArrayList<>();
        for (PartitionKey key : named.keySet()) {
            boolean isSelected = selected.test(key, topicNameOf(key).orElse(""));
            List<Quarantine> quarantines = isSelected ? readQuarantines(listing, key) : List.of();
            if (!quarantines.isEmpty()) {
                partitions.add(topicNameOf(key).orElse(TextualId.of(key.topicId())) + "-" + key.partition() + " ("
                        + describe(quarantines) + ")");
            }
        }
        if (partitions.isEmpty()) {
            return unlisted();
        }
        int more = Math.max(0, partitions.size() - EXAMPLES) + omitted;
        return quarantined(partitions.stream().sorted().limit(EXAMPLES).collect(Collectors.joining(", "))
                + (more == 0 ? "" : " and " + more + " more"));
    }

    /** Says that any partition may be quarantined, if a broker has more quarantines than it can list; otherwise empty. */
    public Optional<Problem> unlisted() {
        return omitted == 0
                ? Optional.empty()
                : quarantined("at least " + omitted + (omitted == 1 ? " partition" : " partitions")
                        + " more than they can list, so any partition may be affected");
    }

    private Optional<Problem> quarantined(String which) {
        return Optional.of(
                Problem.of(Problem.Kind.QUARANTINED, "brokers have quarantined " + which, NextSteps.FOR_QUARANTINE));
    }

    /** Describes the causes of a partition's quarantines, without a full stop. */
    public static String describe(List<Quarantine> quarantines) {
        return quarantines.stream().map(Quarantine::describe).distinct().collect(Collectors.joining("; "));
    }
}
