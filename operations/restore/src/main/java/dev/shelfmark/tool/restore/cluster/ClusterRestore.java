package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;

/** Plans and carries out the restore of a lost cluster. Nothing is changed until {@link #execute} is called. */
final class ClusterRestore {

    private final RowTransfer catalogue;
    private final ClusterRecord lost;
    private final Request request;
    private final LostTopics topics;
    private final Proposal proposal;
    private final List<ClusterRecord> earlierCopies;

    private ClusterRestore(
            RowTransfer catalogue,
            ClusterRecord lost,
            Request request,
            LostTopics topics,
            Proposal proposal,
            List<ClusterRecord> earlierCopies) {
        this.catalogue = catalogue;
        this.lost = lost;
        this.request = request;
        this.topics = topics;
        this.proposal = proposal;
        this.earlierCopies = earlierCopies;
    }

    Proposal proposal() {
        return proposal;
    }

    /** Returns the clusters that earlier, unfinished restores have left in the catalogue, which {@link #execute} removes. */
    List<ClusterRecord> earlierCopies() {
        return earlierCopies;
    }

    /**
     * The operator's input to a restore.
     *
     * @param backup {@link SettingsBackup#NONE} if there is no backup
     * @param scramUsers values in the format of {@code kafka-storage.sh format --add-scram}
     * @param directory where the nodes' directories are written
     */
    record Request(
            SettingsBackup backup,
            Choices choices,
            KafkaHome kafka,
            List<Node> nodes,
            List<String> scramUsers,
            Path directory) {}

    /**
     * Reads the lost cluster's rows and plans the new cluster.
     *
     * @throws CommandException if there is no segment to restore, or another cluster uses the segments
     */
    static ClusterRestore plan(LostCatalogue source, RowTransfer catalogue, Request request, ToolContext context) {
        ClusterRecord lost = source.cluster();
        LostTopics topics = source.read(request.backup(), request.choices().uploadedBefore);
        if (topics.all().stream().noneMatch(LostTopic::hasSegments)) {
            throw CommandException.refused("the catalogue has no segment of cluster " + lost.clusterId()
                    + " to restore. Check the bucket and its prefix, and run 'shelfmark repair' again");
        }
        Proposal proposal =
                Planner.propose(lost.clusterId(), topics, request.nodes(), request.choices(), context.now());
        catalogue.requireSoleOwner(proposal.plan(), lost.clusterId());
        return new ClusterRestore(
                catalogue, lost, request, topics, proposal, catalogue.unfinishedCopies(lost.clusterId()));
    }

    /**
     * Writes the nodes' directories, pauses tiered storage in the lost cluster, and copies its rows to the new one. The directories are
     * moved into place last, so that nobody starts a cluster from a restore that failed.
     */
    void execute(ToolContext context, ProgressDisplay progress) {
        try {
            Path staging = Files.createTempDirectory(Files.createDirectories(request.directory()), "unfinished-")
                    .toAbsolutePath();
            try {
                progress.line("writing the nodes' directories");
                request.kafka().write(nodeWriterJob(staging), context.stopped());
                JsonFile.write(new ResultFile("--to", staging.resolve(Plan.FILE)), proposal.plan());
                earlierCopies.forEach(catalogue::discard);
                catalogue.handOver(
                        lost,
                        proposal.plan(),
                        key -> topics.read(catalogue.store(), key, request.choices().uploadedBefore));
                moveIntoPlace(staging);
            } finally {
                Utils.delete(staging.toFile());
            }
        } catch (IOException e) {
            throw CommandException.usage(
                    "cannot write the directories into " + request.directory() + ": " + FileErrors.reason(e), e);
        }
    }

    private NodeWriter.Job nodeWriterJob(Path staging) {
        List<byte[]> lastSegments = proposal.lastSegments().stream()
                .map(new RemoteLogMetadataSerde()::serialize)
                .toList();
        return new NodeWriter.Job(
                staging.toString(), proposal.plan(), request.nodes(), lastSegments, request.scramUsers());
    }

    private void moveIntoPlace(Path staging) throws IOException {
        try (Stream<Path> written = Files.list(staging)) {
            for (Path each : written.sorted().toList()) {
                Files.move(each, request.directory().resolve(each.getFileName()));
            }
        }
    }
}
