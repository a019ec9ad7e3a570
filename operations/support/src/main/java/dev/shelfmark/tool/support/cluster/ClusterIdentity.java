package dev.shelfmark.tool.support.cluster;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.tool.support.console.EscapingWriter;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.ClusterLayout;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.log.CatalogueGaps;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.server.log.remote.storage.RemoteLogManagerConfig;
import org.jspecify.annotations.Nullable;

/**
 * Looks for evidence that the brokers are not the cluster that the catalogue describes, although they have its id. There
 * are two questions:
 *
 * <ol>
 *   <li>Is a second cluster using the catalogue right now ({@link #signOfSecondCluster})? This also reveals a copy of the
 *       disks, but does not say which of the two is the original. It therefore stops only the commands that can wait.
 *   <li>Are the brokers' topics those of the catalogue ({@link #whyOtherCluster})? Topic ids are random, so they tell most
 *       clusters apart, even if the original is stopped.
 * </ol>
 */
public final class ClusterIdentity {

    /** Names no command, because every cure for a single cluster would harm one of two. */
    public static final String ADVICE =
            "Two clusters may share this id, in which case each needs a database of its own."
                    + " Check the brokers' address and the database, and see docs/guides/clones.md#two-clusters-with-the-same-id";

    /**
     * Follows a {@linkplain #signOfSecondCluster sign}. The process that the sign names may belong to either cluster, so
     * the operator has to decide which one to stop.
     */
    public static final String ADVICE_FOR_RUNNING_CLUSTERS =
            "If you have just removed the plugin after a rollback, or replaced or removed a broker, wait five minutes,"
                    + " because a process counts for that long after it has stopped. Two clusters may share this id and"
                    + " this database if the refusal lasts longer. Find out which of them is the clone, and stop its brokers."
                    + " Give the clone a database and logins of its own, both in its brokers' settings and in its"
                    + " configuration file for this command (docs/guides/clones.md#clone-a-cluster)";

    /** Comes before any advice to give up rows or to trust a bucket, because a copy's view of the original looks like damage. */
    public static final String CHECK_FIRST =
            "check that the brokers, the bucket and the database belong together, rather than to a cluster and its clone";

    private static final Set<Refusal.Kind> PAUSES_OF_A_COPY =
            Set.of(Refusal.Kind.DUPLICATE_BROKER, Refusal.Kind.FOREIGN_PROCESS, Refusal.Kind.OLDER_DISKS);

    private final CatalogueStore store;
    private final Brokers brokers;

    public ClusterIdentity(CatalogueStore store, Brokers brokers) {
        this.store = store;
        this.brokers = brokers;
    }

    /** Fails if there is a {@linkplain #signOfSecondCluster sign of a second cluster}. */
    public void requireNoSecondCluster(Instant now) {
        signOfSecondCluster(now).ifPresent(sign -> {
            throw CommandException.refused(sign + ". " + ADVICE_FOR_RUNNING_CLUSTERS);
        });
    }

    /**
     * Describes a process which shows that two running clusters use the catalogue. A broker that has just been replaced or
     * removed looks the same, until its last heartbeat or notice expires.
     */
    public Optional<String> signOfSecondCluster(Instant now) {
        ClusterStatus status = readStatus(now);
        return pausedCopy(status).or(() -> heartbeatFromElsewhere(currentHeartbeats(status)));
    }

    /**
     * Finds a process that has paused beside a running broker. The registration alone does not show that the broker runs,
     * because a killed process leaves its registration behind, for example before its disks are restored from a snapshot.
     */
    private static Optional<String> pausedCopy(ClusterStatus status) {
        for (BrokerHeartbeat beat : currentHeartbeats(status)) {
            BrokerRegistration registered = status.coordination()
                    .map(coordination -> coordination.broker(beat.brokerId()).registration())
                    .orElse(BrokerRegistration.NONE);
            ProcessRefusal notice = registered.refusal();
            if (notice != null
                    && notice.isCurrent(status.storeTime())
                    && PAUSES_OF_A_COPY.contains(notice.refusal().kind())
                    && registered.isRunning()
                    && !registered.process().equals(notice.process())) {
                return Optional.of(name(notice.process()) + " has paused as broker " + beat.brokerId()
                        + " ('shelfmark state' shows why), while " + name(registered.process())
                        + " is registered as that broker");
            }
        }
        return Optional.empty();
    }

    private Optional<String> heartbeatFromElsewhere(List<BrokerHeartbeat> heartbeats) {
        if (heartbeats.isEmpty()) {
            return Optional.empty();
        }
        Map<Integer, Boolean> registered = brokers.registeredBrokers();
        // Only their replicas show the brokers that are down in Kafka 3.9, but describing every topic is expensive.
        Set<Integer> known = registered.keySet().containsAll(brokerIds(heartbeats))
                ? registered.keySet()
                : brokers.layout().knownBrokers();
        Map<Integer, Config> settings = brokers.brokerSettings(activeAmong(heartbeats, registered));
        for (BrokerHeartbeat beat : heartbeats) {
            String user = name(beat.process()) + " uses the catalogue as broker " + beat.brokerId();
            if (!known.contains(beat.brokerId())) {
                return Optional.of(user + ", but this Kafka has no such broker");
            }
            if (namesKafkasOwnManager(settings.get(beat.brokerId()))) {
                return Optional.of(user + ", but in this Kafka that broker runs without the plugin");
            }
        }
        return Optional.empty();
    }

    /** Returns the running brokers whose settings name Kafka's own manager. Brokers that hide theirs are left out. */
    public Set<Integer> brokersWithoutPlugin() {
        return new TreeSet<>(Maps.filterValues(
                        brokers.brokerSettings(brokers.activeBrokers()), ClusterIdentity::namesKafkasOwnManager)
                .keySet());
    }

    /** Returns the running brokers whose manager neither their settings nor a heartbeat reveals. */
    public Set<Integer> brokersWithUnknownManager(Instant now) {
        Set<Integer> unknown = new TreeSet<>(brokers.activeBrokers());
        unknown.removeAll(brokerIds(currentHeartbeats(readStatus(now))));
        unknown.removeAll(brokers.brokerSettings(unknown).keySet());
        return unknown;
    }

    /** Anybody with a broker's login can choose the name of a process. */
    private static String name(String process) {
        return "the process " + EscapingWriter.oneLine(process);
    }

    private static boolean namesKafkasOwnManager(@Nullable Config settings) {
        ConfigEntry manager = settings == null
                ? null
                : settings.get(RemoteLogManagerConfig.REMOTE_LOG_METADATA_MANAGER_CLASS_NAME_PROP);
        return manager != null
                && RemoteLogManagerConfig.DEFAULT_REMOTE_LOG_METADATA_MANAGER_CLASS_NAME.equals(manager.value());
    }

    /**
     * Like {@link #signOfSecondCluster}, but only if none of these brokers works with the catalogue, so that they are
     * evidently not the cluster that does. A forgotten copy never causes this on the side of a running original.
     */
    public Optional<String> signThatOnlyOthersUseTheCatalogue(Instant now) {
        List<BrokerHeartbeat> heartbeats = currentHeartbeats(readStatus(now));
        return heartbeatFromElsewhere(heartbeats).filter(sign -> {
            Set<Integer> active = activeAmong(heartbeats, brokers.registeredBrokers());
            // We judge by the brokers that answer, so that a slow one cannot hide a copy.
            Collection<Config> shown = brokers.brokerSettings(active).values();
            return active.isEmpty()
                    || (!shown.isEmpty() && shown.stream().allMatch(ClusterIdentity::namesKafkasOwnManager));
        });
    }

    /** Returns why {@link #signOfSecondCluster} could miss a copy that runs without the plugin; empty if it would not. */
    public Optional<String> whyCopyMayGoUnnoticed(Instant now) {
        List<BrokerHeartbeat> heartbeats = currentHeartbeats(readStatus(now));
        Set<Integer> active = heartbeats.isEmpty() ? Set.of() : activeAmong(heartbeats, brokers.registeredBrokers());
        return active.isEmpty() || brokers.brokerSettings(active).keySet().containsAll(active)
                ? Optional.empty()
                : Optional.of(
                        "the command cannot tell this cluster from a clone that runs without the plugin, because a"
                                + " broker did not answer in time, or hides its settings from this login. "
                                + Acls.ADVICE);
    }

    /** Other checks report heartbeats that cannot be read, and a repair must be able to go on without them. */
    private static List<BrokerHeartbeat> currentHeartbeats(ClusterStatus status) {
        return status.whyHeartbeatsAreUnknown().isEmpty() ? status.runningBrokers() : List.of();
    }

    private static Set<Integer> brokerIds(List<BrokerHeartbeat> heartbeats) {
        return heartbeats.stream().map(BrokerHeartbeat::brokerId).collect(Collectors.toSet());
    }

    private static Set<Integer> activeAmong(List<BrokerHeartbeat> heartbeats, Map<Integer, Boolean> registered) {
        return Set.copyOf(Sets.filter(brokerIds(heartbeats), id -> registered.getOrDefault(id, false)));
    }

    private ClusterStatus readStatus(Instant now) {
        return ClusterStatus.read(store.administration(), brokers.clusterId(), now);
    }

    /** Fails if the brokers are evidently {@linkplain #whyOtherCluster another cluster}. */
    public void requireSameCluster(Instant now) {
        whyOtherCluster(now).ifPresent(why -> {
            throw CommandException.refused(why + ". " + ADVICE + ". Nothing was changed");
        });
    }

    /**
     * Returns why the brokers are evidently another cluster. It is not enough that they have none of the catalogue's
     * topics, because that is also true of a cluster that has lost its disks. A quarantined topic does not count as
     * shared, because another cluster quarantines its own topics as soon as it reaches the catalogue.
     */
    public Optional<String> whyOtherCluster(Instant now) {
        ClusterLayout layout = brokers.layout();
        Set<Uuid> topics = layout.topics().stream().map(ClusterLayout.Topic::id).collect(Collectors.toSet());
        boolean hasSegments = false;
        for (ListedPartition partition :
                store.listing().partitions(brokers.clusterId()).onUnreadable(reportedByCheck -> {})) {
            if (topics.contains(KafkaMapping.uuid(partition.key().topicId()))) {
                return Optional.empty();
            }
            hasSegments |= partition.liveSegments() > 0;
        }
        boolean hasImportedTopic = topics.stream().map(Uuid::toString).anyMatch(importedTopicIds()::contains);
        return hasImportedTopic
                ? Optional.empty()
                : evidenceOfOtherCluster(layout, readStatus(now), hasSegments)
                        .map(why -> "these brokers show no topic of the catalogue of cluster " + brokers.clusterId()
                                + ", and " + why);
    }

    private Optional<String> evidenceOfOtherCluster(ClusterLayout layout, ClusterStatus status, boolean hasSegments) {
        if (status.refusals().hasDuplicateBroker()) {
            return Optional.of("two processes claim to be the same broker");
        }
        Optional<String> heartbeat = heartbeatFromElsewhere(currentHeartbeats(status).stream()
                .filter(beat -> beat.acknowledged() != null)
                .toList());
        if (heartbeat.isPresent()) {
            return heartbeat;
        }
        if (hasSegments
                && layout.seesAllTopics()
                && !CatalogueGaps.allTiered(brokers).isEmpty()) {
            return Optional.of("both have tiered segments");
        }
        return layout.metadataTopic()
                .filter(topic -> topic.settings() != null && topic.allowed().contains(AclOperation.READ))
                .filter(topic -> !importedTopicIds().isEmpty())
                .flatMap(topic -> topic.hasLeaders()
                        ? whyOtherMetadataTopic()
                        : Optional.of(MetadataTopic.NAME
                                + " is not the topic that was imported, and has a partition without a leader"));
    }

    /**
     * Returns why the metadata topic must not get the cutover marker: Kafka's own manager has written to the topic, and
     * the catalogue was imported from a different one. A topic that replaces a lost one is empty, or already has the marker.
     */
    public Optional<String> whyOtherMetadataTopic() {
        Set<String> imported = importedTopicIds();
        return brokers.metadataTopic()
                .describe()
                .filter(topic -> !imported.isEmpty()
                        && !imported.contains(topic.id().toString())
                        && CutoverMarker.hasOnlyMetadata(brokers, topic))
                .map(topic -> MetadataTopic.NAME + " has records and no cutover marker, but the catalogue of cluster "
                        + brokers.clusterId() + " was imported from a topic with another id");
    }

    private Set<String> importedTopicIds() {
        return MarkerStatus.importedTopicIds(store.administration(), brokers.clusterId());
    }
}
