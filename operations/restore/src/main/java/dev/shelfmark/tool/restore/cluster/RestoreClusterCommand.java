package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.tool.restore.files.BackupRuns;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.CommandKeys;
import dev.shelfmark.tool.support.cli.Confirmation;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.console.Column;
import dev.shelfmark.tool.support.console.Column.Form;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.OutputOption;
import dev.shelfmark.tool.support.console.Shell;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark restore cluster}: plans a new cluster, and writes the directories that its nodes start from. */
@Command(
        name = "cluster",
        description = {
            "Experimental. Writes the log directories for a new Kafka 4.4 cluster, which then starts"
                    + " with the tiered records of a lost cluster.",
            "First compare the catalogue with the bucket, as docs/guides/restore.md shows. Without --yes, the command"
                    + " only shows the plan. The new cluster gets a new id, and"
                    + " tiered storage stays paused for the lost cluster. The objects in the bucket are not"
                    + " changed. Needs the owner's privileges, and a machine that can load the brokers'"
                    + " storage plugin."
        },
        footer = {
            "",
            "Example:",
            "  shelfmark restore cluster --settings-backup settings.json \\",
            "      --cluster MkU3OEVBNTcwNTJENDM2Qg --kafka-home /opt/kafka \\",
            "      --nodes nodes/*.properties --to restored --yes"
        })
public final class RestoreClusterCommand extends ToolCommand {
    private static final List<Column<Proposal.Row>> COLUMNS = List.of(
            Column.of("topic", row -> row.partition().topic()),
            Column.of("topicId", row -> row.partition().topicId(), Form.WIDE),
            Column.of("partition", row -> row.partition().number()),
            Column.of("replicas", row -> Formats.some(row.partition().replicas())),
            Column.of("startOffset", row -> row.partition().log().start()),
            Column.of("nextOffset", row -> row.partition().log().end()),
            Column.of("segments", row -> row.partition().log().segments(), Form.COUNT),
            Column.of("bytes", row -> row.partition().log().bytes(), Form.BYTES),
            Column.of("lostAtLeast", Proposal.Row::lostAtLeast, Form.COUNT));

    @Option(
            names = "--cluster",
            required = true,
            paramLabel = "ID",
            description = "The lost cluster's id in the catalogue.")
    private String clusterId = "";

    @Option(
            names = BackupChoice.OPTION,
            required = true,
            paramLabel = "FILE",
            description = "A file from 'shelfmark backup-settings', or none to restore only the tiered topics,"
                    + " without their settings, groups and ACLs.")
    private Path backupFile = Path.of("");

    @Option(
            names = "--nodes",
            required = true,
            arity = "1..*",
            paramLabel = "FILE",
            description = "The server.properties of every new controller and broker.")
    private List<Path> nodeFiles = new ArrayList<>();

    @Option(
            names = "--kafka-home",
            required = true,
            paramLabel = "DIR",
            description = "The Kafka installation that the new nodes will run.")
    private Path kafkaHome = Path.of("");

    @Option(
            names = "--to",
            required = true,
            paramLabel = "DIR",
            description = "The output directory, which must be empty or not exist yet.")
    private Path to = Path.of("");

    @Mixin
    private final Choices choices = new Choices();

    @Option(
            names = "--no-bucket-check",
            description = "Use a catalogue that 'shelfmark repair' has not compared with the bucket. You confirm that"
                    + " every segment in the bucket is already in the catalogue.")
    private boolean noBucketCheck;

    @Option(
            names = "--scram-file",
            paramLabel = "FILE",
            description = "A file with the SCRAM users of nodes and clients, because backups do not include them."
                    + " Each line is a value for 'kafka-storage.sh format --add-scram'.")
    private @Nullable Path scramFile;

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            defaultValue = "15s",
            description = "How long to wait for a heartbeat from the old brokers. Choose at least twice their"
                    + " cluster.state.poll.ms. The default is ${DEFAULT-VALUE}.")
    private Duration silence = Duration.ZERO;

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Mixin
    private final BrokerOptions oldBrokers = new BrokerOptions();

    @Mixin
    private final OutputOption output = new OutputOption();

    @Override
    protected void run() {
        output.require(COLUMNS);
        RowTransfer rows = new RowTransfer(target(), context(), progress());
        ClusterRestore.Request request = readRequest();
        LostCatalogue lost = new LostCatalogue(target(), clusterId, context(), progress());
        // The refusal of a catalogue advises a pause, which nobody must apply to a running cluster.
        if (confirmation.isGiven() || !(noBucketCheck || lost.isCompared(request.backup()))) {
            requireNoAnswer(request.backup());
        }
        if (confirmation.isGiven()) {
            lost.requireSilence(silence);
        }
        lost.requireComplete(request.backup(), noBucketCheck, bucketOf(request.nodes()), spec());
        ClusterRestore restore = ClusterRestore.plan(lost, rows, request, context());
        if (choices.uploadedBefore == null) {
            restore.proposal().requireOneLog(spec());
        }
        show(restore.proposal(), request.backup());
        restore.earlierCopies()
                .forEach(copy -> err().println("this replaces the unfinished restore " + copy.clusterId()
                        + "; stop its nodes, and discard their directories"));
        MetadataSize.requireWithinLimit(restore.proposal().plan(), request.scramUsers());
        restore.proposal().requireDecided();
        if (confirmation.isGiven()) {
            restore.execute(context(), progress());
            showNextSteps(restore.proposal().plan(), request.nodes());
        } else {
            err().println("nothing was changed; add --yes to write the directories");
        }
    }

    private ClusterRestore.Request readRequest() {
        KafkaHome kafka = new KafkaHome(kafkaHome, context().environment());
        List<Node> nodes = Node.read(nodeFiles);
        SettingsBackup backup = readBackup();
        requireAuthorizers(nodes, backup);
        requireEmptyDirectory();
        return new ClusterRestore.Request(backup, choices, kafka, nodes, readScramUsers(nodes), to);
    }

    /** A node without an authorizer stores ACLs without complaint, but lets everybody do anything. */
    private static void requireAuthorizers(List<Node> nodes, SettingsBackup backup) {
        List<Node> open = nodes.stream()
                .filter(node -> node.get("authorizer.class.name").isEmpty())
                .toList();
        if (!backup.acls().isEmpty() && !open.isEmpty()) {
            throw CommandException.usage("the backup has ACLs, but authorizer.class.name is not set in "
                    + Formats.some(open) + ", so they would not be enforced. Set it in each node's real file as"
                    + " well as in your copy. To restore without ACLs, use a copy of the backup with \"acls\": []");
        }
    }

    /** Returns the value to advise for {@code repair --bucket}. A broker's file also has the prefix and the endpoint. */
    private static String bucketOf(List<Node> nodes) {
        return nodes.stream()
                .filter(node ->
                        node.get("remote.log.storage.manager.class.name").startsWith("io.aiven."))
                .map(Node::file)
                .findFirst()
                .orElse("BUCKET");
    }

    private List<String> readScramUsers(List<Node> nodes) {
        if (scramFile == null) {
            nodes.stream().filter(Node::usesScram).findFirst().ifPresent(node -> {
                throw CommandException.usage(node + " uses SCRAM, but its users were lost with the cluster, so nobody"
                        + " could log in; list them in a file, and add --scram-file (docs/guides/restore.md)");
            });
            return List.of();
        }
        return ScramFile.read(scramFile);
    }

    private SettingsBackup readBackup() {
        if (backupFile.toString().equals(CommandKeys.NONE)) {
            return SettingsBackup.NONE;
        }
        SettingsBackup backup = BackupRuns.read(backupFile);
        if (!backup.clusterId().equals(clusterId)) {
            throw CommandException.usage(backupFile + " is the backup of cluster " + backup.clusterId() + ", not of "
                    + clusterId + "; correct --cluster or --settings-backup");
        }
        if (!choices.trustBackup) {
            BackupChoice.requireNoBetterThan(backup, new BackupRuns(backupFile), spec(), err());
        }
        return backup;
    }

    private void requireEmptyDirectory() {
        String[] entries = to.toFile().list();
        if (Files.exists(to) && (entries == null || entries.length > 0)) {
            throw CommandException.usage("--to: " + to + " is not an empty directory; choose a new one");
        }
    }

    private void requireNoAnswer(SettingsBackup backup) {
        LostClusterProbe probe = new LostClusterProbe(clusterId, context().brokers(), err()::println);
        Optional<KafkaConnection> named = oldBrokers.connection();
        named.ifPresent(probe::requireGone);
        // An address from the configuration file may already point to the new cluster, so it proves nothing. We
        // therefore probe the backup's address as well, unless an address was given on the command line.
        if (named.isEmpty() || oldBrokers.isLeftToFile()) {
            probe.requireGone(backup);
        }
    }

    private void show(Proposal proposal, SettingsBackup backup) {
        Plan plan = proposal.plan();
        output.print(COLUMNS, proposal.rows(), out());
        long bytes = plan.tiered().stream()
                .mapToLong(partition -> partition.log().bytes())
                .sum();
        err().println("the plan is to restore " + Formats.bytes(bytes) + " (topics: "
                + plan.topics().size() + ", partitions: " + plan.partitions().size() + ", groups: "
                + (plan.groups().size() + plan.shareGroups().size()) + ", ACLs: "
                + plan.acls().size() + ", quotas: "
                + plan.quotas().size() + ")");
        err().println("lost: records that were never tiered, dynamic broker settings, and "
                + (backup.equals(SettingsBackup.NONE)
                        ? "without a backup all groups, ACLs, quotas, and topics that are compacted or not tiered"
                        : "groups, offsets and settings that are newer than the backup of "
                                + Formats.time(Instant.ofEpochMilli(backup.takenAtMs())))
                + " (docs/guides/restore.md#what-comes-back)");
        proposal.notes().forEach(err()::println);
    }

    private void showNextSteps(Plan plan, List<Node> nodes) {
        err().println("tiered storage is paused in cluster " + clusterId + ", and the new cluster is "
                + plan.clusterId() + ". As Kafka's user, copy the following into empty directories, including hidden"
                + " files (docs/guides/restore.md):");
        for (Node node : nodes) {
            for (String directory : node.directories()) {
                err().println("  " + node.written(to, directory) + "/. to " + directory + " on node " + node.id());
            }
        }
        err().next("start all nodes, keep clients away, and run: shelfmark restore finish --from "
                + Shell.quote(to.toString()));
    }
}
