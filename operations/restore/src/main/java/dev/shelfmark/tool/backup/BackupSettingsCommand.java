package dev.shelfmark.tool.backup;

import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.ConfigOption;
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
            "Run the command on a schedule, and copy FILE* somewhere other than the brokers. A run fails"
                    + " if the login may not describe every topic and group. " + Acls.ADVICE + "."
        },
        footer = {"", "Example:", "  shelfmark backup-settings --file settings.json"})
public final class BackupSettingsCommand implements Runnable {
    /** Not used directly, but the other mixins read the configuration file through this option. */
    @Mixin
    final ConfigOption config = new ConfigOption();

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Option(
            names = "--file",
            required = true,
            paramLabel = "FILE",
            description = "The file for the newest complete backup, up to 256 MiB. Every run is also saved beside it,"
                    + " with its time added to the name, and about 40 of those stay.")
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

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public void run() {
        BackupFiles files = new BackupFiles(file, err());
        KafkaConnection connection = brokers.required();
        try (KafkaClients kafka = new KafkaClients(connection, err());
                Brokers cluster = ToolContext.of(spec).brokers().connect(connection)) {
            String clusterId = kafka.clusterId();
            long takenAtMs = ToolContext.of(spec).clock().millis();
            EarlierRuns earlier = files.read(clusterId);
            Shortfalls shortfalls = new Shortfalls();
            // Groups come first, because an application skips records if its position is newer than its saved state.
            GroupBackup.SavedGroups groups = new GroupBackup(kafka, earlier, shortfalls, err()).read();
            boolean hasAllGroups = !shortfalls.failsTheRun;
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
                    shortfalls.omissions);
            backup.omissions().forEach(err()::warning);
            files.change(() -> {
                Path written = files.save(backup, earlier, !shortfalls.failsTheRun, hasAllGroups);
                if (shortfalls.failsTheRun) {
                    throw CommandException.refused("the backup was saved in " + written + backup.counts()
                            + ", but it is incomplete (docs/guides/backup.md#when-a-run-fails)");
                }
                new EscapingWriter(spec.commandLine().getOut())
                        .println("saved cluster " + clusterId + " in " + written + backup.counts());
            });
        }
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
