package dev.shelfmark.tool.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.BridgedBrokers;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.Tampering;
import dev.shelfmark.tool.migrate.importer.EventDecoder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** A cluster in memory with a history in its topic, and three brokers with the plugin that only acknowledge. */
@Execution(ExecutionMode.CONCURRENT)
@Timeout(180)
public abstract class MigratingCluster {
    public final Shell shell;
    public final RandomHistory history;
    final Path skipped;

    @AutoClose
    public final BridgedBrokers brokers;

    public String deadline = "60";
    public String minutes = "2";

    public MigratingCluster(Path directory) throws IOException {
        skipped = directory.resolve("skipped");
        shell = new Shell(directory);
        history =
                new RandomHistory(11, shell.brokers, 2, 2).withoutRepeatedAdds().withoutOverlaps();
        history.write(200);
        shell.brokers.registered = new TreeMap<>(Map.of(1, true, 2, true, 3, true));
        brokers = new BridgedBrokers(shell.provider.database, 1, 2, 3);
    }

    /** Ends a command without any of its handlers. */
    static final class Killed extends Error {}

    public Result migrate(String... more) {
        return run("migrate --skipped-events " + skipped, more);
    }

    public Result rollback(String... more) {
        return run("rollback", more);
    }

    /** Says yes, as a script must, unless the test has a terminal or decides otherwise. */
    private Result run(String command, String... more) {
        boolean isDecided =
                shell.typed != null || !Collections.disjoint(List.of(more), List.of("--yes", "--prepare-only"));
        return shell.runConfigured(
                List.of(command + (isDecided ? "" : " --yes") + " --bootstrap-server broker:9092 --deadline " + deadline
                        + "s --wait " + minutes + "m"),
                more);
    }

    public ClusterRecord now() {
        return shell.provider.database.clusters().get(0);
    }

    void move(ClusterState state) {
        assertThat(shell.provider.database.putCluster(
                        new ClusterRecord(Shell.CLUSTER, state, now().revision() + 1, Shell.NOW, "eve", "")))
                .isTrue();
    }

    /** Runs an action once, before the command's n-th change of the topic in a state. */
    public void atChange(ClusterState state, int n, Runnable action) {
        AtomicInteger changes = new AtomicInteger();
        shell.brokers.onChange = () -> {
            if (now().state() == state && changes.incrementAndGet() == n) {
                action.run();
            }
        };
    }

    public void killAtChange(ClusterState state, int n, Runnable command) {
        atChange(state, n, () -> {
            throw new Killed();
        });
        assertThatThrownBy(command::run).isInstanceOf(Killed.class);
    }

    /** The metadata partitions that Kafka's own manager cannot read to their end. */
    public Set<Integer> marked() {
        Set<Integer> marked = new TreeSet<>();
        EventDecoder decoder = new EventDecoder(unreadable -> {
            marked.add(unreadable.partition());
            return true;
        });
        shell.brokers.records().forEach(record -> decoder.decode(record, reason -> {}));
        return marked;
    }

    /** Tiers a segment by the catalogue. */
    public void tier() {
        Tampering.withSegment(
                shell.provider.database, Shell.CLUSTER, history.partitions().get(0));
    }

    public void assertUntouched() {
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
        assertThat(now().revision()).isEqualTo(1);
        assertThat(marked()).isEmpty();
    }
}
