package dev.shelfmark.tool.support.cluster;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.tool.support.console.Formats;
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

/** The partitions that brokers have quarantined, or that a repair has locked, as of one read. */
public final class QuarantineStatus {

    /** What ends a quarantine. */
    public static final String REPAIR_COMMAND = "shelfmark repair";

    private static final int EXAMPLES = 5;

    private final @Nullable CoordinationState coordination;
    private final Map<PartitionKey, Set<Quarantine>> named = new LinkedHashMap<>();
    private final Map<PartitionKey, String> topicNames = new HashMap<>();
    private int omitted;

    private QuarantineStatus(@Nullable CoordinationState coordination) {
        this.coordination = coordination;
        if (coordination != null) {
            coordination.quarantines().forEach(this::add);
            omitted = coordination.unlistedQuarantines();
        }
    }

    /** Reads the status of a cluster. The status is empty while brokers refuse the catalogue: ask {@link Refusals} too. */
    public static QuarantineStatus read(StoreAdministration administration, String clusterId) {
        return new QuarantineStatus(
                Refusals.readableCoordination(administration, clusterId).orElse(null));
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

    /** Names the quarantined partitions and their causes in a sentence without a full stop; empty if there are none. */
    public Optional<String> describeQuarantines(CatalogueListing listing) {
        return describeQuarantines(listing, (key, topic) -> true);
    }

    /** The same for the partitions that are selected by their key and their topic's name. */
    public Optional<String> describeQuarantines(CatalogueListing listing, BiPredicate<PartitionKey, String> selected) {
        List<String> partitions = new ArrayList<>();
        for (PartitionKey key : named.keySet()) {
            // Without its name, the topic may be any.
            boolean isSelected =
                    topicNameOf(key).map(topic -> selected.test(key, topic)).orElse(true);
            List<Quarantine> quarantines = isSelected ? readQuarantines(listing, key) : List.of();
            if (!quarantines.isEmpty()) {
                partitions.add(topicNameOf(key).orElse(TextualId.of(key.topicId())) + "-" + key.partition() + " ("
                        + describe(quarantines) + ")");
            }
        }
        if (partitions.isEmpty()) {
            return describeUnlisted();
        }
        int more = Math.max(0, partitions.size() - EXAMPLES) + omitted;
        return Optional.of("brokers have quarantined "
                + partitions.stream().sorted().limit(EXAMPLES).collect(Collectors.joining(", "))
                + (more == 0 ? "" : " and " + Formats.count(more) + " more"));
    }

    /**
     * Returns what ends the quarantines, without a full stop. A broker cannot tell a restored backup from a failover. After
     * a restore, the partitions without a quarantine may be out of date too, so only a recovery of all of them will do.
     */
    public String nextStep(String clusterId, CatalogueListing listing) {
        String repair = "run '" + REPAIR_COMMAND + "'";
        boolean lostUploads = named.keySet().stream()
                .flatMap(key -> readQuarantines(listing, key).stream())
                .anyMatch(quarantine -> quarantine.cause() == Quarantine.Cause.ROLLED_BACK);
        if (!lostUploads) {
            return repair;
        }
        return "the database may be older than the brokers' logs. If it was restored from a backup, first pause tiered"
                + " storage with 'shelfmark state set " + clusterId
                + " restoring --yes --note recovery', and then follow"
                + " docs/guides/restore.md. Otherwise, " + repair;
    }

    /** Says that any partition may be quarantined, if a broker has more quarantines than it can list; otherwise empty. */
    public Optional<String> describeUnlisted() {
        return omitted == 0
                ? Optional.empty()
                : Optional.of("brokers have quarantined at least " + Formats.count(omitted, "partition")
                        + " more than they can list, so any partition may be affected");
    }

    /** Describes the causes of a partition's quarantines, without a full stop. */
    public static String describe(List<Quarantine> quarantines) {
        return quarantines.stream().map(Quarantine::describe).distinct().collect(Collectors.joining("; "));
    }
}
