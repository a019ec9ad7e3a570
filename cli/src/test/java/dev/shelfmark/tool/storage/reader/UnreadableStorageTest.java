package dev.shelfmark.tool.storage.reader;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.crypto.AEADBadTagException;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/** The commands that need every record end with one line, before they print or copy any. */
final class UnreadableStorageTest {

    static final List<String> COMMANDS = List.of(
            "dump --topic orders --bootstrap-server broker:9092",
            "restore topic --topic orders --bootstrap-server broker:9092 --to new --skip-missing --yes");

    private final TieredPartition orders;

    /** The log starts within the second segment, so both commands need that. */
    UnreadableStorageTest(@TempDir Path directory) throws IOException {
        orders = new TieredPartition(directory);
        orders.write(1)
                .upload(row -> row.state(SegmentState.DELETE_SEGMENT_FINISHED).finishedVersion(1));
        orders.write(1).upload();
        orders.shell.topic(orders.rows.key().topicId(), "orders", -1);
        orders.shell.logStart("orders", 0, 3, 0);
    }

    /** Has the name of the AWS SDK's exception, but is of another class, as in a plugin. */
    private static final class InvalidObjectStateException extends Exception {}

    /** Has the name of the exception with which Azure's SDK reports every error. */
    private static final class BlobStorageException extends Exception {
        BlobStorageException(String code) {
            super("Status code 409, <Error><Code>" + code + "</Code></Error>");
        }
    }

    private void assertEnds(String command, int exit, String... line) {
        Shell.Result result = orders.run(command).exits(exit);
        assertThat(result.err()).hasLineCount(1).contains(line);
        assertThat(result.out()).isEmpty();
    }

    private void failRecordsOfSecondSegment(Exception cause) {
        orders.plugin.fault = (fetch, content) -> {
            if (fetch.startsWith("2.log")) {
                content.close();
                throw cause;
            }
            return content;
        };
    }

    @ParameterizedTest
    @FieldSource("COMMANDS")
    void aWrongKey(String command) {
        failRecordsOfSecondSegment(new AEADBadTagException("Tag mismatch"));
        assertEnds(command, 6, "(offsets 2 to 3) cannot be decrypted", "check the plugin's encryption keys");
    }

    @ParameterizedTest
    @FieldSource("COMMANDS")
    void anArchivedObject(String command) {
        for (Exception archived :
                List.of(new InvalidObjectStateException(), new BlobStorageException("BlobArchived"))) {
            failRecordsOfSecondSegment(archived);
            assertEnds(command, 6, "(offsets 2 to 3) is archived", "restore its objects first");
        }
    }

    @ParameterizedTest
    @FieldSource("COMMANDS")
    void aMissingPlugin(String command) throws IOException {
        Files.writeString(orders.brokerFile, "remote.log.storage.manager.class.name=com.example.Storage\n");
        assertEnds(command, 2, "com.example.Storage", "remote.log.storage.manager.class.path");
    }
}
