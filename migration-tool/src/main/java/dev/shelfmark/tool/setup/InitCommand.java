package dev.shelfmark.tool.setup;

import dev.shelfmark.audit.status.StateMeaning;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.migrate.shared.Obstacles;
import dev.shelfmark.tool.migrate.shared.ZooKeeperCheck;
import dev.shelfmark.tool.migrate.strimzi.KafkaResource;
import dev.shelfmark.tool.storage.bucket.Bucket;
import dev.shelfmark.tool.storage.bucket.BucketOptions;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.ClusterId;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.cluster.ClusterIdentity;
import dev.shelfmark.tool.support.cluster.CutoverMarker;
import dev.shelfmark.tool.support.cluster.ExpectedPartitions;
import dev.shelfmark.tool.support.cluster.MarkerStatus;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.groups.GroupGuard;
import dev.shelfmark.tool.support.groups.SkipOption;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.log.CatalogueGaps;
import dev.shelfmark.tool.support.log.Gap;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark init}: creates the schema, registers a new cluster, and writes the cluster's cutover marker. */
@Command(
        name = "init",
        description = {
            "Creates the store's schema, and registers a NEW Kafka cluster as ready. Its brokers"
                    + " will take the empty catalogue to mean that nothing has been tiered.",
            "If the cluster already has tiered data, use 'shelfmark migrate' instead, because that"
                    + " data would be lost. The command refuses if the brokers have tiered records, or if a"
                    + " configured bucket contains segments.",
            "The command also creates __remote_log_metadata with the cutover marker, which protects tiered data from"
                    + " a broker that starts without the plugin. At the end, it prints the settings to add to each"
                    + " broker. It is safe to run the command again."
        },
        footer = {
            "",
            "Example: in an empty database, with an administrator's login",
            "  SHELFMARK_PASSWORD=... shelfmark init --user admin --create-roles passwords",
            "",
            "Example: if the roles exist, with the schema owner's login in a file",
            "  shelfmark init --config owner.properties --bootstrap-server broker:9092",
            "",
            "Example: before the first broker has started",
            "  shelfmark init --no-broker-check --cluster MkU3OEVBNTcwNTJENDM2Qg"
        })
public final class InitCommand extends ToolCommand {

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Mixin
    private final BucketOptions storage = new BucketOptions();

    @Mixin
    private final RoleOptions roles = new RoleOptions();

    @Option(
            names = "--cluster",
            converter = ClusterId.class,
            paramLabel = "ID",
            description = "The id of the Kafka cluster. This is only needed if no broker is running.")
    private @Nullable String clusterId;

    @Option(
            names = "--no-broker-check",
            description = "Do not contact the brokers in the configuration file. You confirm that the cluster is"
                    + " new and has never tiered anything.")
    private boolean noBrokerCheck;

    @Option(
            names = "--accept-data-loss",
            paramLabel = "CLUSTER",
            description =
                    "Register the cluster even though it has tiered data. Give the cluster's id to confirm"
                            + " that you accept the loss: brokers will move their log start offsets, and may"
                            + " delete the data. A configured bucket must still be empty, and no consumer group may skip intact records.")
    private @Nullable String acceptDataLoss;

    @Mixin
    private final SkipOption skipping = new SkipOption();

    @Option(
            names = "--metadata-topic-partitions",
            paramLabel = "N",
            description = "The brokers' remote.log.metadata.topic.num.partitions. This is only needed if they set it.")
    private @Nullable Integer metadataTopicPartitions;

    @Option(
            names = "--strimzi",
            paramLabel = "DIRECTORY",
            arity = "0..1",
            fallbackValue = KafkaResource.SERVICE_ACCOUNT,
            description = "In a pod, read that number from the cluster's Kafka resource instead. Give DIRECTORY only"
                    + " if the service account is not mounted in the usual place.")
    private @Nullable Path strimzi;

    @Override
    protected void run() {
        if (metadataTopicPartitions != null && metadataTopicPartitions < 1) {
            throw CommandException.usage("--metadata-topic-partitions must be 1 or more");
        }
        if (metadataTopicPartitions != null && strimzi != null) {
            throw CommandException.usage("give either --metadata-topic-partitions or --strimzi");
        }
        StoreAdministration administration = target().schemaAdministration();
        if (noBrokerCheck) {
            brokers.ignoreFile();
        }
        boolean brokersHaveThePlugin = false;
        try (Brokers kafka = brokers.connect(context(), clusterId)) {
            if (kafka == null) {
                register(administration, confirmedByOperator());
                err().next(secondRunAdvice("no broker was contacted"));
            } else {
                if (administration.schema().current() > 0) {
                    ClusterIdentity identity = new ClusterIdentity(target().store(), kafka);
                    identity.requireNoSecondCluster(context().now());
                    identity.requireSameCluster(context().now());
                }
                if (!isRegistered(administration, kafka.clusterId())) {
                    Obstacles.requireNone(ZooKeeperCheck.find(kafka).stream().toList(), progress());
                }
                brokersHaveThePlugin = BrokerInstructions.areFollowedBy(kafka);
                NewCluster cluster = checkWithBrokers(kafka, brokersHaveThePlugin);
                Optional<Integer> newTopic =
                        kafka.metadataTopic().exists() ? Optional.empty() : Optional.of(partitionsOfNewTopic(kafka));
                register(administration, cluster);
                // Kafka's own manager may have created the topic while we were creating the schema.
                writeMarker(
                        kafka,
                        newTopic.filter(partitions -> !kafka.metadataTopic().exists()),
                        brokersHaveThePlugin);
            }
        }
        if (brokersHaveThePlugin) {
            administration.privileges().forEach(out()::println);
            out().println("every broker runs the plugin already");
        } else {
            BrokerInstructions.print(target(), out());
        }
    }

    private boolean isRegistered(StoreAdministration administration, String id) {
        return administration.schema().current() > 0
                && target().clusters().find(id).isPresent();
    }

    private void register(StoreAdministration administration, NewCluster cluster) {
        String id = cluster.id();
        boolean known = isRegistered(administration, id);
        if (!known) {
            requireNew(cluster);
        }
        roles.createIfAsked(administration, out()::println);
        administration.migrate().forEach(step -> out().println("done: " + step));
        out().println("the schema is at version " + administration.schema().current());
        // The groups move as late as possible, because after a failure the operator may import the records after all.
        Optional<GroupGuard.Recheck> groups =
                known ? Optional.empty() : cluster.unread().map(UnreadRecords::moveGroups);

        // A broker that has tiered data refuses a cluster marked REGISTERED_AS_NEW. If the operator has accepted the
        // loss of that data, we therefore mark the cluster ORDINARY.
        boolean isGivenUp = id.equals(acceptDataLoss);
        String note = "registered as new; " + cluster.howChecked()
                + (isGivenUp
                        ? "; given up: " + Objects.requireNonNullElse(cluster.objection(), "all of its tiered data")
                        : "");
        CatalogueCondition condition = isGivenUp ? CatalogueCondition.ORDINARY : CatalogueCondition.REGISTERED_AS_NEW;
        if (!known
                && target().clusters()
                        .put(id, ClusterState.READY, condition, 1, note)
                        .isPresent()) {
            out().println(cluster.howChecked());
            out().println("cluster " + id + " is registered as ready");
            if (!groups.map(GroupGuard.Recheck::isStillClear).orElse(true)) {
                exitWith(ExitCode.REFUSED.code());
            }
        } else {
            reportRegistered(id);
        }
    }

    private int partitionsOfNewTopic(Brokers kafka) {
        if (metadataTopicPartitions != null) {
            return metadataTopicPartitions;
        }
        return strimzi == null
                ? ExpectedPartitions.ofNewCluster(kafka)
                : KafkaResource.read(strimzi, context().environment(), kafka.clusterId())
                        .metadataPartitions();
    }

    /**
     * Writes the cutover marker, unless Kafka's own manager may be using the topic. If the topic holds metadata, or has
     * ever held any, we leave the marker to {@code repair}, which first makes sure that the brokers really use this
     * catalogue.
     *
     * @param newTopic the number of partitions with which to create the topic, or empty if the topic exists
     */
    private void writeMarker(Brokers kafka, Optional<Integer> newTopic, boolean brokersHaveThePlugin) {
        ClusterRecord cluster = target().clusters().get(kafka.clusterId());
        if (newTopic.isEmpty()) {
            MarkerStatus status =
                    MarkerStatus.read(target().schemaAdministration(), target().listing(), cluster, kafka);
            if (status.kind() != MarkerStatus.Kind.MISSING) {
                if (status.kind() != MarkerStatus.Kind.FINE) {
                    err().warning(status.text());
                }
                return;
            }
            if (CutoverMarker.topicHasHistory(kafka)) {
                err().warning(status.text() + ". Run 'shelfmark repair' to see the next step");
                return;
            }
            if (!brokersHaveThePlugin) {
                err().next(secondRunAdvice("Kafka's own manager may be using " + MetadataTopic.NAME)
                        + ". If they run it already, they may be hiding their settings from this login. "
                        + Acls.ADVICE);
                return;
            }
            CutoverMarker.expiryWarning(kafka).ifPresent(err()::warning);
        }
        try {
            CutoverMarker.putFirst(kafka, newTopic, target().clusters(), cluster);
        } catch (CommandException e) {
            throw CommandException.as(
                    e,
                    "cluster " + cluster.clusterId() + " is registered, but has no cutover marker yet: "
                            + e.getMessage() + ". Run 'shelfmark init' again once you have removed the cause");
        }
        out().println(CutoverMarker.WRITTEN);
    }

    private static String secondRunAdvice(String why) {
        return "the cutover marker was not written, because " + why
                + ". Once the brokers run the plugin, run 'shelfmark init' again with their address";
    }

    /** Reports that the cluster is already registered. Fails unless it is ready. */
    private void reportRegistered(String id) {
        ClusterRecord record = target().clusters().get(id);
        String state = "cluster " + id + " is already registered as " + StateMeaning.name(record.state()) + " ("
                + record.changedAt() + " by " + record.changedBy() + ")";
        if (record.state() != ClusterState.READY) {
            throw CommandException.refused(state + ", so it is not new. Run 'shelfmark state' to see the next step");
        }
        out().println(state);
    }

    /**
     * Refuses a cluster that has used tiered storage before. {@code --accept-data-loss} overrides the evidence from
     * the brokers, but a bucket that contains segments is always refused.
     */
    private void requireNew(NewCluster cluster) {
        String notNew = "cluster " + cluster.id() + " is not new: ";
        if (storage.given()) {
            try (Bucket bucket = storage.open()) {
                bucket.anySegment().ifPresent(key -> {
                    throw CommandException.refused(notNew + bucket + " contains segments, such as " + key
                            + ", which the cluster would lose. Import them with 'shelfmark migrate' or 'shelfmark"
                            + " repair', or empty the storage first. Nothing was changed");
                });
            }
        }
        if (cluster.objection() != null) {
            if (!cluster.id().equals(acceptDataLoss)) {
                throw CommandException.refused(notNew + cluster.objection()
                        + ". With an empty catalogue, brokers would permanently raise their log start offsets and"
                        + " delete segments within seconds. Import the metadata with 'shelfmark migrate', recover a"
                        + " lost catalogue with 'shelfmark repair', or accept the loss with --accept-data-loss "
                        + cluster.id() + ". Nothing was changed");
            }
            cluster.unread().ifPresent(UnreadRecords::requireNoSkips);
            out().println("cluster " + cluster.id() + " loses all of its tiered data; " + cluster.objection());
        }
    }

    /**
     * A cluster to be registered as new.
     *
     * @param howChecked what was checked, for the operator and the cluster's record
     * @param objection the evidence that the cluster is not new, or null if there is none
     * @param unread empty if no broker was asked
     */
    private record NewCluster(
            String id, String howChecked, @Nullable String objection, Optional<UnreadRecords> unread) {}

    private NewCluster confirmedByOperator() {
        if (clusterId == null) {
            throw CommandException.usage(
                    "no cluster is specified. Give --bootstrap-server, which also checks that the cluster is"
                            + " new, or --cluster");
        }
        if (!noBrokerCheck) {
            throw CommandException.usage("without --bootstrap-server the command cannot tell whether cluster "
                    + clusterId + " has tiered before. Give the brokers' address, or --no-broker-check if you are sure"
                    + " that the cluster is new");
        }
        return new NewCluster(
                clusterId,
                "not checked: no broker was asked whether " + MetadataTopic.NAME + " holds records (--no-broker-check)",
                null,
                Optional.empty());
    }

    private NewCluster checkWithBrokers(Brokers kafka, boolean brokersHaveThePlugin) {
        MetadataTopic topic = kafka.metadataTopic().describe().orElse(null);
        List<Gap> tiered = CatalogueGaps.allTiered(kafka);
        String name = "topic " + MetadataTopic.NAME;
        String howChecked = "checked: there is no " + name;
        String objection = tiered.isEmpty() ? null : "its brokers have tiered records: " + Gap.describe(tiered);
        if (topic != null) {
            String holds = name + " holds " + Formats.count(topic.records(), "record") + " in "
                    + Formats.count(topic.partitions().size(), "partition");
            howChecked = "checked: the " + holds;
            if (topic.records() > 0) {
                objection = "its " + holds;
            } else if (topic.removed() > 0) {
                objection = "its " + name + " used to contain " + Formats.count(topic.removed(), "record")
                        + ", but is empty now";
            }
        }
        GroupGuard groups = new GroupGuard(kafka.groups(), skipping, progress());
        UnreadRecords unread = new UnreadRecords(groups, CatalogueGaps.lostRanges(tiered, kafka), brokersHaveThePlugin);
        return new NewCluster(kafka.clusterId(), howChecked, objection, Optional.of(unread));
    }
}
