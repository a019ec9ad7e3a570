package dev.shelfmark.tool.mend.repair;

import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.mend.repair.plan.RepairKind;
import dev.shelfmark.tool.mend.repair.plan.RepairSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say what to repair, and from which age. */
final class KindOptions {

    @Option(
            names = "--kind",
            paramLabel = "KIND",
            split = ",",
            description =
                    "Mend these findings of 'check' and 'orphans': ${COMPLETION-CANDIDATES}. There is no default.")
    private Set<RepairKind> kinds = EnumSet.noneOf(RepairKind.class);

    @Option(
            names = "--age",
            paramLabel = "AGE",
            defaultValue = "24h",
            description = "Leave alone what changed within AGE. Choose more than the longest upload or deletion takes, "
                    + "and more than the clocks differ. The default is ${DEFAULT-VALUE}.")
    private Duration age = Duration.ofDays(1);

    @Option(
            names = "--delete-older-than",
            paramLabel = "AGE",
            description = "Delete objects older than AGE that no row needs and that can't be added. Without this "
                    + "option none are deleted.")
    private @Nullable Duration deleteOlderThan;

    @Option(
            names = "--unknown-topics",
            description = "Include objects of topics that neither the catalogue nor the brokers know. They may belong "
                    + "to another cluster that uses the storage.")
    private boolean unknownTopics;

    @Option(
            names = "--lost-topic",
            paramLabel = "TOPIC",
            split = ",",
            description =
                    "With ROW_WITHOUT_OBJECT: also retire the rows of TOPIC's partitions that have no object left at all.")
    private Set<String> lostTopics = new HashSet<>();

    @Option(
            names = "--clock-skew",
            paramLabel = "AGE",
            defaultValue = "5m",
            description = "How far other clocks may be ahead of this machine's. The default is ${DEFAULT-VALUE}.")
    private Duration clockSkew = Duration.ofMinutes(5);

    @Option(
            names = "--work-directory",
            paramLabel = "DIR",
            description = "Where temporary files are written, about 350 bytes for each object; the default is Java's.")
    private Path workDirectory = Path.of(System.getProperty("java.io.tmpdir", "."));

    Set<RepairKind> kinds() {
        return kinds;
    }

    Path workDirectory() {
        return workDirectory;
    }

    RepairSettings settings(String clusterId, Instant now, String prefix) {
        if (deleteOlderThan != null && deleteOlderThan.compareTo(age) < 0) {
            throw ToolFailure.usage("--delete-older-than must not be below --age: what is younger may be in flight");
        }
        return new RepairSettings(
                clusterId,
                kinds,
                age,
                deleteOlderThan,
                unknownTopics,
                lostTopics,
                now,
                clockSkew,
                prefix,
                workDirectory);
    }
}
