package dev.shelfmark.audit.status;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The partitions that brokers have quarantined, or that a repair has locked, as of one read. It is empty if the coordination state cannot be parsed, so ask {@link Refusals} too. */
public final class QuarantineStatus {

    private static final int EXAMPLES = 5;

    private final String clusterId;
    private final @Nullable CoordinationState coordination;
    private final Map<PartitionKey, Set<Quarantine>> named = new LinkedHashMap<>();
    private final Map<PartitionKey, String> topicNames = new HashMap<>();
    private int omitted;

    /** The notices that still count, although their brokers are down, and so cannot withdraw them. */
    private final Map<Integer, QuarantineNotice> ofAbsentBrokers = new TreeMap<>();

    QuarantineStatus(ClusterStatus status) {
        this.clusterId = status.clusterId();
        this.coordination = status.coordination().orElse(null);
        if (coordination != null) {
            coordination.quarantines().forEach(this::add);
            omitted = coordination.unlistedQuarantines();
            for (BrokerRecord broker : coordination.brokers()) {
                int id = broker.brokerId();
                if (broker.registration().isRunning() && status.isAbsent(id)) {
                    ofAbsentBrokers.put(id, coordination.statusOf(id).quarantine());
                }
            }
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
        Set<PartitionKey> keys = new HashSet<>();
        for (PartitionKey key : named.keySet()) {
            boolean isSelected = selected.test(key, topicNameOf(key).orElse(""));
            List<Quarantine> quarantines = isSelected ? readQuarantines(listing, key) : List.of();
            if (!quarantines.isEmpty()) {
                partitions.add(topicNameOf(key).orElse(TextualId.of(key.topicId())) + "-" + key.partition() + " ("
                        + describe(quarantines) + ")");
                keys.add(key);
            }
        }
        if (partitions.isEmpty()) {
            return unlisted();
        }
        int more = Math.max(0, partitions.size() - EXAMPLES) + omitted;
        String which = partitions.stream().sorted().limit(EXAMPLES).collect(Collectors.joining(", "))
                + (more == 0 ? "" : " and " + more + " more");
        return Optional.of(quarantined("brokers have quarantined " + which, absentBrokersOf(keys)));
    }

    /** Returns the problem of a partition for which these quarantines hold. Its text has their causes, but no partition. */
    public Problem problemOf(PartitionKey key, List<Quarantine> quarantines) {
        return quarantined(describe(quarantines), absentBrokersOf(Set.of(key)));
    }

    /** Returns a step for each broker whose quarantine of one of these partitions no repair can end. */
    public List<String> stepsAfterRepair(Set<PartitionKey> keys) {
        return stepsFor(absentBrokersOf(keys));
    }

    /** Says that any partition may be quarantined, if a broker has more quarantines than it can list; otherwise empty. */
    public Optional<Problem> unlisted() {
        String text = "brokers have quarantined at least " + omitted + (omitted == 1 ? " partition" : " partitions")
                + " more than they can list, so any partition may be affected";
        return omitted == 0
                ? Optional.empty()
                : Optional.of(quarantined(text, absentBrokers(notice -> notice.omitted() > 0)));
    }

    /** The other causes end at a version, whatever becomes of the broker. */
    private List<Integer> absentBrokersOf(Set<PartitionKey> keys) {
        return absentBrokers(notice -> notice.partitions().stream()
                .anyMatch(listed ->
                        listed.quarantine().cause() == Quarantine.Cause.DAMAGED && keys.contains(listed.key())));
    }

    private List<Integer> absentBrokers(Predicate<QuarantineNotice> such) {
        return ofAbsentBrokers.entrySet().stream()
                .filter(broker -> such.test(broker.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    private List<String> stepsFor(List<Integer> absentBrokers) {
        return absentBrokers.stream()
                .map(id -> NextSteps.forAbsentBroker(clusterId, id))
                .toList();
    }

    private Problem quarantined(String text, List<Integer> absentBrokers) {
        if (absentBrokers.isEmpty()) {
            return Problem.of(Problem.Kind.QUARANTINED, text, NextSteps.FOR_QUARANTINE);
        }
        String brokers = absentBrokers.stream()
                .map(id -> "; broker " + id + " has reported this, and is now down or cut off")
                .collect(Collectors.joining());
        String next = String.join(". Likewise, ", stepsFor(absentBrokers))
                + ". If you have not repaired the rows yet, also " + NextSteps.FOR_QUARANTINE;
        return Problem.of(Problem.Kind.QUARANTINED, text + brokers, next);
    }

    /** Describes the causes of a partition's quarantines, without a full stop. */
    public static String describe(List<Quarantine> quarantines) {
        return quarantines.stream().map(Quarantine::describe).distinct().collect(Collectors.joining("; "));
    }
}
