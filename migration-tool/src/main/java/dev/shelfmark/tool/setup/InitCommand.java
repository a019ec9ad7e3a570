package dev.shelfmark.tool.setup;

import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.bucket.Bucket;
import dev.shelfmark.tool.bucket.BucketOptions;
import dev.shelfmark.tool.cli.BrokerOptions;
import dev.shelfmark.tool.cli.Target;
import dev.shelfmark.tool.cli.ToolCommand;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.cluster.ClusterRecords;
import dev.shelfmark.tool.cluster.Coverage;
import dev.shelfmark.tool.cluster.StateMeaning;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.KafkaConnection;
import dev.shelfmark.tool.kafka.MetadataTopic;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark init}: creates the schema and registers a new cluster. */
@Command(
        name = "init",
        description = {
            "Prepares the store's schema and registers a NEW Kafka cluster as ready: brokers with this cluster "
                    + "id use the catalogue from then on. An empty catalogue means to them that nothing is tiered.",
            "A cluster that has tiered before would lose its tiered data; use 'shelfmark migrate' for it. With "
                    + "--bootstrap-server the command asks the brokers for the cluster's id and checks that it has "
                    + "no such history. Name the remote storage, and the command refuses while segments are in it.",
            "Running it again is harmless."
        },
        footer = {
            "",
            "Example: with the brokers' own configuration file and the schema owner's login",
            "  SHELFMARK_PASSWORD=... shelfmark init --config server.properties \\",
            "      --user shelfmark_owner --bootstrap-server broker:9092",
            "",
            "Example: refused while the bucket holds segments",
            "  SHELFMARK_PASSWORD=... shelfmark init --config server.properties \\",
            "      --user shelfmark_owner --bootstrap-server broker:9092 \\",
            "      --bucket s3://tier --prefix PREFIX",
            "",
            "Example: before the first broker has started",
            "  shelfmark init --config server.properties --no-broker-check \\",
            "      --cluster-id MkU3OEVBNTcwNTJENDM2Qg"
        })
public final class InitCommand extends ToolCommand {

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Mixin
    private final BucketOptions storage = new BucketOptions();

    @Option(
            names = "--cluster-id",
            paramLabel = "ID",
            description = "The Kafka cluster's id; not needed with --bootstrap-server.")
    private @Nullable String clusterId;

    @Option(
            names = "--no-broker-check",
            description =
                    "Without --bootstrap-server: you confirm that the cluster is new and has never tiered anything.")
    private boolean noBrokerCheck;

    @Option(
            names = "--new-although-metadata-exists",
            description =
                    "Register the cluster as new although its topic __remote_log_metadata holds or held records. What"
                            + " they describe is lost to the brokers: they move their log start offsets and may delete it.")
    private boolean newAlthoughMetadataExists;

    @Option(
            names = "--yes-lose-history-of",
            paramLabel = "CLUSTER",
            description =
                    "With --new-although-metadata-exists: confirm by the cluster's id that what it has tiered is lost.")
    private @Nullable String loseHistoryOf;

    public InitCommand(ToolContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        Target store = target();
        NewCluster cluster = newCluster();
        StoreAdministration administration = store.administration();
        if (!registered(administration, cluster)) {
            requireNoSegments(cluster);
            requireConfirmed(cluster);
        }
        administration.migrate().forEach(step -> out().println("done: " + step));
        out().println("the schema is at version " + administration.schema().current());
        administration.rights().forEach(out()::println);
        register(new ClusterRecords(administration, context.clock(), context.user()), cluster);
        return ExitCode.OK.code();
    }

    private static boolean registered(StoreAdministration administration, NewCluster cluster) {
        return administration.schema().current() > 0
                && administration.cluster(cluster.clusterId()).isPresent();
    }

    private void requireNoSegments(NewCluster cluster) {
        if (!storage.given()) {
            return;
        }
        Optional<String> found;
        try (Bucket bucket = storage.open()) {
            found = bucket.anySegment().map(key -> bucket + " holds segments, such as " + key);
        }
        found.ifPresent(segments -> {
            throw ToolFailure.refused("cluster " + cluster.clusterId() + " is not new: " + segments
                    + ", which it would lose. Import them with 'shelfmark migrate' or 'shelfmark repair', or "
                    + "empty the storage first. Nothing was changed");
        });
    }

    /** Names what would be lost, and requires the operator to repeat the cluster's id. Nothing was changed yet. */
    private void requireConfirmed(NewCluster cluster) {
        if (!newAlthoughMetadataExists || cluster.objection().isEmpty()) {
            return;
        }
        out().println("lost to cluster " + cluster.clusterId() + ": whatever it has tiered; "
                + cluster.objection().get());
        if (!cluster.clusterId().equals(loseHistoryOf)) {
            throw ToolFailure.refused(
                    "within seconds brokers would raise log start offsets permanently and delete segments. Import the "
                            + "history with 'shelfmark migrate' or 'shelfmark repair' instead, or give it up with --yes-lose-history-of "
                            + cluster.clusterId() + ". Nothing was changed");
        }
    }

    private NewCluster newCluster() {
        Optional<KafkaConnection> connection = brokers.connection();
        if (connection.isPresent()) {
            return asked(connection.get());
        }
        if (clusterId == null) {
            throw ToolFailure.usage(
                    "which cluster? Give --bootstrap-server, which also checks that it is new, or --cluster-id");
        }
        if (!noBrokerCheck) {
            throw ToolFailure.usage("without --bootstrap-server the command cannot tell whether cluster " + clusterId
                    + " has tiered before; give the brokers' address, or --no-broker-check if the cluster "
                    + "is certainly new");
        }
        return new NewCluster(
                clusterId,
                "not checked: no broker was asked whether " + MetadataTopic.NAME + " holds records (--no-broker-check)",
                Optional.empty());
    }

    private NewCluster asked(KafkaConnection connection) {
        try (Brokers cluster = context.brokers().connect(connection)) {
            String actual = cluster.clusterId();
            if (clusterId != null && !clusterId.equals(actual)) {
                throw ToolFailure.refused("the brokers at " + connection + " form the cluster " + actual + ", not "
                        + clusterId + " as --cluster-id says; check both");
            }
            return checked(actual, cluster.metadataTopic(), Coverage.remoteOnly(cluster));
        }
    }

    /** Registers a cluster as ready, unless it is already. Fails if the cluster is not new. */
    private void register(ClusterRecords records, NewCluster cluster) {
        String id = cluster.clusterId();
        if (records.find(id).isEmpty()) {
            if (cluster.objection().isPresent() && !newAlthoughMetadataExists) {
                throw ToolFailure.refused(
                        "cluster " + id + " is not new: " + cluster.objection().get()
                                + ". Brokers would lose what is tiered. Import it with 'shelfmark migrate', bring a lost catalogue back with "
                                + "'shelfmark repair', or give it up "
                                + "with --new-although-metadata-exists. The schema is prepared; nothing was registered");
            }
            String note = "registered as new; " + cluster.howChecked()
                    + cluster.objection()
                            .map(objection -> "; given up: " + objection)
                            .orElse("");
            if (records.put(id, ClusterState.READY, 1, note).isPresent()) {
                out().println(cluster.howChecked());
                out().println("cluster " + id + " is registered as ready");
                return;
            }
        }
        ClusterRecord known = records.find(id)
                .orElseThrow(() -> ToolFailure.refused("someone else removed cluster " + id
                        + " meanwhile; check 'shelfmark state' and run this again"));
        out().println(already(known));
    }

    private static String already(ClusterRecord record) {
        if (record.state() != ClusterState.READY) {
            throw ToolFailure.refused("cluster " + record.clusterId() + " is registered as "
                    + StateMeaning.name(record.state()) + " (" + record.changedAt() + " by " + record.changedBy()
                    + "), so it is not new; 'shelfmark state' shows the next step");
        }
        return "cluster " + record.clusterId() + " is already registered as ready (" + record.changedAt() + " by "
                + record.changedBy() + "); nothing was changed";
    }

    /**
     * A cluster to be registered as new.
     *
     * @param howChecked what was checked, for the operator and the cluster's record
     * @param objection why it is not new; empty if nothing was found
     */
    private record NewCluster(String clusterId, String howChecked, Optional<String> objection) {}

    /** @param remoteOnly what the brokers have in the remote storage only */
    private static NewCluster checked(String id, Optional<MetadataTopic> found, List<Coverage.Gap> remoteOnly) {
        String name = "topic " + MetadataTopic.NAME;
        String howChecked = "checked: there is no " + name;
        String objection = remoteOnly.isEmpty()
                ? null
                : "its brokers have records in the remote storage only: " + Coverage.describe(remoteOnly);
        if (found.isPresent()) {
            MetadataTopic topic = found.get();
            String holds = name + " holds " + topic.records() + " records in "
                    + topic.partitions().size() + " partitions";
            howChecked = "checked: the " + holds;
            if (topic.records() > 0) {
                objection = "its " + holds;
            } else if (topic.removed() > 0) {
                objection = "its " + name + " held " + topic.removed()
                        + " records, which retention or somebody has removed";
            }
        }
        return new NewCluster(id, howChecked, Optional.ofNullable(objection));
    }
}
