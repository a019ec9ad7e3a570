package dev.shelfmark.tool.restore.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.RecordBatchTooLargeException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.metadata.storage.Formatter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the preview predicts of the bootstrap records agrees with Kafka's own formatter. */
@Isolated("sets the locale")
class BootstrapRecordsTest {
    private static final List<String> USERS = List.of("SCRAM-SHA-512=[name=ada,password=secret]");
    private static final SettingsBackup.Acl ACL = new SettingsBackup.Acl(
            ResourceType.TOPIC,
            "x".repeat(130),
            PatternType.LITERAL,
            "User:Zoë",
            "*",
            AclOperation.READ,
            AclPermissionType.ALLOW);

    private final Locale locale = Locale.getDefault(Locale.Category.FORMAT);
    private final Path directory;

    BootstrapRecordsTest(@TempDir Path directory) {
        this.directory = directory;
    }

    /** Kafka's formatter would name its directory with the tests' Arabic digits. */
    @BeforeEach
    void useAsciiDigits() {
        Locale.setDefault(Locale.Category.FORMAT, Locale.ROOT);
    }

    @AfterEach
    void restoreTheLocale() {
        Locale.setDefault(Locale.Category.FORMAT, locale);
    }

    @Test
    void theLargestPlanThatPassesIsWrittenAndOneWith20MoreAclsIsNot() throws Exception {
        long perAcl = MetadataSize.of(plan(2), USERS) - MetadataSize.of(plan(1), USERS);
        int acls = Math.toIntExact((MetadataSize.LIMIT - MetadataSize.of(plan(0), USERS)) / perAcl);
        MetadataSize.requireWithinLimit(plan(acls), USERS);
        assertThatThrownBy(() -> MetadataSize.requireWithinLimit(plan(acls + 1), USERS))
                .hasMessageContaining("limit");

        format(plan(acls), USERS);
        assertThatThrownBy(() -> format(plan(acls + 20), USERS)).isInstanceOf(RecordBatchTooLargeException.class);
    }

    /** Has enough records of each kind that one wrong byte in their size would show. */
    private static Plan plan(int acls) {
        var log = new Plan.Log(0, 0, new TreeMap<>(), 1_000, 0, 0, 0);
        List<Plan.Topic> topics = new ArrayList<>();
        for (int number = 0; number < 5_000; number++) {
            String name = "topic-" + number;
            String id = new Uuid(1, number).toString();
            List<Integer> replicas =
                    IntStream.rangeClosed(0, number % 3).boxed().toList();
            var partition = new Plan.Partition(name, id, 0, replicas, log, -1);
            topics.add(new Plan.Topic(
                    name, id, Map.of("retention.ms", "-1"), Map.of(), Set.of(), List.of(partition), List.of()));
        }
        var quota = new SettingsBackup.Quota(Collections.singletonMap("user", null), Map.of("producer_byte_rate", 1e6));
        return new Plan(
                JsonFile.VERSION,
                "lost",
                "new",
                0,
                topics,
                Collections.nCopies(acls, ACL),
                Collections.nCopies(5_000, quota),
                Map.of(),
                Map.of(),
                Map.of(),
                0,
                0);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SCRAM-SHA-256=[name=ada,password=a=b]c]",
                "SCRAM-SHA-512=[name=ada, password=a]",
                "SCRAM-SHA-512=[name=\"ada\",password=\"a b\",iterations=8192]",
                "SCRAM-SHA-256=[name=ada,salt=\"MTIzNA==\",saltedpassword=MTIzNDU]",
                "SCRAM-SHA-256=[name=ada,salt=MTIz,password=a]",
                "SCRAM-SHA-256=[name=ada,saltedpassword=MTIz]",
                "SCRAM-SHA-256=[name=ada,salt=?,password=a]",
                "SCRAM-SHA-256=[name=ada,password=a,b]",
                "SCRAM-SHA-256=[name=ada,password=a,iterations=4095]",
                "SCRAM-SHA-256=[name=ada,password=a,iterations=16385]",
                "SCRAM-SHA-256=[name=ada,password=a,role=b]",
                "SCRAM-SHA-256=[name=ada,password=]",
                "SCRAM-SHA-256=[name=ada]",
                "SCRAM-SHA-256=[password=a]",
                "SCRAM-SHA-1=[name=ada,password=a]",
                "name=ada,password=a"
            })
    void aScramLineIsAcceptedIfKafkaAcceptsIt(String line) {
        var empty = new Plan(
                JsonFile.VERSION,
                "lost",
                "new",
                0,
                List.of(),
                List.of(),
                List.of(),
                Map.of(),
                Map.of(),
                Map.of(),
                0,
                0);

        assertThat(ScramFile.isUser(line)).isEqualTo(catchThrowable(() -> format(empty, List.of(line))) == null);
    }

    private void format(Plan plan, List<String> users) throws Exception {
        String logDirectory = Files.createTempDirectory(directory, "node").toString();
        new Formatter()
                .setPrintStream(new PrintStream(OutputStream.nullOutputStream()))
                .setClusterId(Uuid.randomUuid().toString())
                .setNodeId(1)
                .setControllerListenerName("CONTROLLER")
                .addDirectory(logDirectory)
                .setMetadataLogDirectory(logDirectory)
                .setAdditionalBootstrapRecords(NodeWriter.records(plan))
                .setScramArguments(users)
                .run();
    }
}
