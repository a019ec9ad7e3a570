package dev.shelfmark.tool.backup;

import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.ConfigOption;
import dev.shelfmark.tool.support.cli.SameCommand;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.EscapingWriter;
import dev.shelfmark.tool.support.console.MessageWriter;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaClients;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code shelfmark backup-settings}: saves the metadata that would be lost together with the Kafka cluster's disks. */
@Command(
        name = "backup-settings",
        description = {
            "Saves everything that 'shelfmark restore cluster' cannot recover from the remote"
                    + " storage: partition counts, replication factors, topic settings, log start offsets,"
                    + " ACLs, quotas, and the offsets of consumer groups and share groups. Passwords are never saved, and records are only saved"
                    + " with --save-records.",
            "Run the command on a schedule, and store the file somewhere other than the brokers. Kafka silently"
                    + " omits the topics and groups that the login may not describe. " + Acls.ADVICE + "."
        },
        footer = {"", "Example:", "  shelfmark backup-settings --file settings.json"})
public final class BackupSettingsCommand implements Runnable {
    private static final String ACCEPT_LOSS = "--accept-loss";

    /** Not used directly, but the other mixins read the configuration file through this option. */
    @Mixin
    final ConfigOption config = new ConfigOption();

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Option(
            names = "--file",
            required = true,
            paramLabel = "FILE",
            description =
                    "The file to write, up to 256 MiB. An earlier backup of the same cluster is replaced atomically."
                            + " If the new backup lacks something because of an outage or a loss, it goes to FILE.incomplete"
                            + " instead, unless it is the first, and the command exits with 1.")
    private Path file = Path.of("");

    @Option(
            names = "--save-records",
            split = ",",
            paramLabel = "TOPIC",
            description = "Also save the latest record for each key in these compacted topics, such as _schemas,"
                    + " up to 16 MiB per topic.")
    private Set<String> saveRecords = new TreeSet<>();

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            defaultValue = "90s",
            description = "How long to wait for open transactions in the topics of --save-records. The default is"
                    + " ${DEFAULT-VALUE}.")
    private Duration wait = Duration.ZERO;

    @Option(
            names = ACCEPT_LOSS,
            description = "Replace FILE although the cluster has lost records, topics or groups since then. The old"
                    + " file is kept, with its time added to its name. Do not use this option in a timer.")
    private boolean acceptLoss;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public void run() {
        BackupFiles files = new BackupFiles(file, err());
        KafkaConnection connection = brokers.required();
        try (KafkaClients kafka = new KafkaClients(connection, err());
                Brokers cluster = ToolContext.of(spec).brokers().connect(connection)) {
            String clusterId = kafka.clusterId();
            EarlierRuns earlier = files.read(clusterId);
            Shortfalls shortfalls = new Shortfalls();
            long takenAtMs = ToolContext.of(spec).clock().millis();
            // Groups come first, because an application skips records if its position is newer than its saved state.
            GroupBackup.Groups groups = new GroupBackup(kafka, earlier.saved, shortfalls, err()).read();
            boolean hasAllGroups = shortfalls.allowReplacing();
            SettingsBackup backup = new SettingsBackup(
                    JsonFile.VERSION,
                    clusterId,
                    connection.bootstrapServers(),
                    takenAtMs,
                    new TopicBackup(kafka, cluster, earlier, shortfalls, err()).read(saveRecords, wait),
                    acls(kafka),
                    quotas(kafka),
                    groups.consumers(),
                    groups.shares(),
                    groups.shareSettings(),
                    shortfalls.afterAccepting());
            Comparison comparison = Comparison.of(
                    earlier,
                    before -> Succession.losses(
                            before, backup, saveRecords, hasAllGroups, new SurvivingLogs(kafka, cluster)));
            shortfalls.losses().addAll(comparison.losses());
            shortfalls.all().forEach(err()::warning);
            files.change(() -> save(files, earlier, backup, comparison, shortfalls));
        }
    }

    private void save(
            BackupFiles files,
            EarlierRuns earlier,
            SettingsBackup backup,
            Comparison comparison,
            Shortfalls shortfalls) {
        if (!shortfalls.allowReplacing()) {
            if (!acceptLoss || !shortfalls.outages().isEmpty()) {
                throw refusal(
                        saveIncomplete(files, earlier, backup.withOmissions(shortfalls.all()), comparison), shortfalls);
            }
            keepCopies(files, earlier, comparison);
        }
        files.replace(backup);
        print("saved cluster " + backup.clusterId() + " in " + file + backup.counts());
    }

    private void keepCopies(BackupFiles files, EarlierRuns earlier, Comparison comparison) {
        if (!earlier.saved.equals(SettingsBackup.NONE)) {
            print("kept the previous backup in " + files.keep(file, earlier.saved));
        }
        if (comparison.isIncompleteFileBetter()) {
            print("kept the previous incomplete backup in " + files.keep(files.incomplete(), earlier.newer));
        }
    }

    /** Saves a backup where it replaces no better one, and says where that is. */
    private String saveIncomplete(
            BackupFiles files, EarlierRuns earlier, SettingsBackup backup, Comparison comparison) {
        earlier.refusalAfter(backup, comparison.fading()).ifPresent(files::remember);
        if (comparison.isIncompleteFileBetter()) {
            return "the backup is incomplete, and lacks even more than " + files.incomplete() + ", so it was not saved";
        }
        if (earlier.saved.equals(SettingsBackup.NONE) && comparison.losses().isEmpty()) {
            files.replace(backup);
            return "this first backup was saved in " + file + backup.counts() + ", but it is incomplete";
        }
        files.saveAside(backup);
        return "the backup is incomplete, so it was saved in " + files.incomplete() + backup.counts() + " instead of "
                + file;
    }

    private CommandException refusal(String outcome, Shortfalls shortfalls) {
        if (!shortfalls.outages().isEmpty()) {
            return CommandException.refused(
                    outcome + ". Run the command again when those brokers or partitions are back"
                            + " (docs/guides/backup.md#when-a-run-fails)");
        }
        // The safe way comes last, because that is the line that people read.
        return CommandException.refused(outcome)
                .withSteps(
                        List.of(
                                "If you know the cause and want to go on, accept the new state, which keeps a copy of the old file:\n"
                                        + SameCommand.with(spec, ACCEPT_LOSS),
                                "Otherwise, keep " + file
                                        + " and the files beside it. If the brokers have lost their disks, restore the cluster (docs/guides/restore.md)."));
    }

    private void print(String line) {
        new EscapingWriter(spec.commandLine().getOut()).println(line);
    }

    private Messages err() {
        return new MessageWriter(spec.commandLine().getErr());
    }

    private static List<SettingsBackup.Acl> acls(KafkaClients kafka) {
        var answer = kafka.admin().describeAcls(AclBindingFilter.ANY).values();
        return kafka.getUnless(SecurityDisabledException.class, "list the ACLs", answer).orElse(List.of()).stream()
                .map(acl -> new SettingsBackup.Acl(
                        acl.pattern().resourceType(),
                        acl.pattern().name(),
                        acl.pattern().patternType(),
                        acl.entry().principal(),
                        acl.entry().host(),
                        acl.entry().operation(),
                        acl.entry().permissionType()))
                .toList();
    }

    private static List<SettingsBackup.Quota> quotas(KafkaClients kafka) {
        var quotas = kafka.get(
                "list the quotas",
                kafka.admin().describeClientQuotas(ClientQuotaFilter.all()).entities());
        return quotas.entrySet().stream()
                .map(quota -> new SettingsBackup.Quota(quota.getKey().entries(), quota.getValue()))
                .toList();
    }
}
