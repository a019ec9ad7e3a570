package dev.shelfmark.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.audit.Catalogue;
import dev.shelfmark.audit.internal.ListingCatalogue;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cluster.CutoverMarker;
import dev.shelfmark.tool.support.console.Json;
import dev.shelfmark.tool.support.console.Keyboard;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import java.io.BufferedWriter;
import java.io.FilterWriter;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.types.Password;
import org.jspecify.annotations.Nullable;

/** Runs the command in this process, as a shell would. */
public final class Shell {

    static final String PASSWORD = "hunter2-is-secret";
    public static final String CLUSTER = "MkU3OEVBNTcwNTJENDM2Qg";
    public static final Instant NOW = Instant.parse("2026-05-03T10:15:30Z");

    private static final Commands COMMANDS =
            ServiceLoader.load(Commands.class).findFirst().orElseThrow();

    /** The commands' time, which stands still unless a test moves it. */
    public volatile Instant now = NOW;

    public final MemoryStoreProvider provider = new MemoryStoreProvider(PASSWORD);
    public final List<StoreProvider> providers = new ArrayList<>(List.of(provider));
    public final Map<String, String> environment = new HashMap<>(Map.of("SHELFMARK_PASSWORD", PASSWORD));
    public MemoryBrokers brokers = new MemoryBrokers(CLUSTER, 3);
    public volatile boolean stopped;

    /** The operating system's user who runs the commands. */
    public String user = "ada";

    /** The addresses and logins with which commands have connected to brokers. */
    public final List<KafkaConnection> connections = new CopyOnWriteArrayList<>();

    /** Whether commands take their error stream for a terminal, and show their progress. */
    public boolean onTerminal;

    /** What both output streams are, for example terminals. */
    public UnaryOperator<PrintWriter> streams = UnaryOperator.identity();

    /** The error stream of the latest command, which may still be running. */
    public volatile StringWriter latestErr = new StringWriter();

    /** What an operator types; null if there is no terminal. */
    public @Nullable String typed;

    final Path config;

    public Shell(Path directory) throws IOException {
        config = Files.writeString(directory.resolve("server.properties"), """
                broker.id=1
                rlmm.config.store=memory
                rlmm.config.memory.url=here
                """);
    }

    /** Adds settings to this shell's configuration file. */
    public void configure(String... lines) throws IOException {
        Files.write(config, List.of(lines), StandardOpenOption.APPEND);
    }

    /** A store on the command's database. */
    public CatalogueStore store() {
        return store(Duration.ofDays(7));
    }

    /** A store on it that keeps the records of deleted segments so long. */
    public CatalogueStore store(Duration deletedSegments) {
        return new InMemoryCatalogueStore(
                provider.database, new Retention(deletedSegments, Duration.ofDays(7)), StoreListener.NONE);
    }

    /** Opens the audit API on the command's database. */
    public Catalogue auditApi() {
        CatalogueStore store = provider.open(new StoreContext(
                Map.of("memory.password", new Password(PASSWORD)),
                Retention.NONE,
                StoreContext.Role.READER,
                "test",
                StoreListener.NONE));
        return ListingCatalogue.of(store, store.listing(), Clock.fixed(now, ZoneOffset.UTC));
    }

    /** Registers the cluster as ready, for a test that is not about the cutover marker. */
    public void registered() {
        registered(ClusterState.READY);
        hideMetadataTopic();
    }

    /** A cluster that is ready, in a store that has its schema. */
    public void registered(String cluster) {
        provider.schemaVersion = MemoryStoreProvider.SUPPORTED;
        provider.database.putCluster(new ClusterRecord(
                cluster, ClusterState.READY, 1, NOW, "bob", "", CatalogueCondition.REGISTERED_AS_NEW));
    }

    /** Registers the cluster in this state, or changes it. */
    public void registered(ClusterState state) {
        provider.schemaVersion = MemoryStoreProvider.SUPPORTED;
        long revision = provider.database.clusters().size() + 1L;
        CatalogueCondition condition = revision == 1 && state == ClusterState.READY
                ? CatalogueCondition.REGISTERED_AS_NEW
                : CatalogueCondition.ORDINARY;
        provider.database.putCluster(new ClusterRecord(CLUSTER, state, revision, NOW, "bob", "", condition));
    }

    /** Keeps commands from missing the cutover marker in a test that is about something else. */
    public void hideMetadataTopic() {
        brokers.denied.add(AclOperation.DESCRIBE);
    }

    public void writeCutoverMarker() {
        CutoverMarker.put(brokers, brokers.upTo(0), () -> {});
    }

    /** Registers another cluster. */
    public void cluster(ClusterRecord record) {
        provider.database.putCluster(record);
    }

    /** Adds a topic to the cluster that the brokers form. */
    public void topic(UUID id, String name, long retentionMs) {
        brokers.topics.put(
                new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits()),
                MemoryBrokers.tiered(name, "retention.ms=" + retentionMs));
    }

    /** Sets where the log of a partition of the cluster that the brokers form begins. */
    public void logStart(String topic, int partition, long offset, int leaderEpoch) {
        brokers.logRanges.put(new TopicPartition(topic, partition), new LogRange(offset, leaderEpoch, Long.MAX_VALUE));
    }

    /** Sets where the log of a partition of the cluster that the brokers form ends; it begins at offset 0. */
    public void logEnd(String topic, int partition, long offset) {
        brokers.logRanges.put(new TopicPartition(topic, partition), new LogRange(0, brokers.firstEpoch, offset));
    }

    /** Sets where the local log of a partition begins. What lies before is in the remote storage only. */
    public void localStart(UUID topicId, String topic, int partition, long offset) {
        Uuid id = new Uuid(topicId.getMostSignificantBits(), topicId.getLeastSignificantBits());
        brokers.localStarts.put(new TopicIdPartition(id, new TopicPartition(topic, partition)), offset);
    }

    /** Lets the database fail from now on. */
    public void fail(StoreException failure) {
        provider.failure = failure;
    }

    /** Ends the failure that {@link #fail} has begun. */
    public void recover() {
        provider.failure = null;
    }

    /** Lets the database go away when a listing has given so many pages. */
    public void failAfter(int pages) {
        provider.pages = pages;
    }

    /**
     * How a command ended.
     *
     * @param terminal both outputs, in the order in which a terminal shows them
     */
    public record Result(int exit, String out, String err, String terminal) {

        /** Fails the test unless the command ended with this exit code. */
        public Result exits(int code) {
            assertThat(exit).as(err).isEqualTo(code);
            return this;
        }

        /** Returns every value of a field in the output of {@code --output json}. */
        public List<String> values(String field) {
            try {
                return Json.MAPPER.readTree(out).findValuesAsText(field);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        public List<String> warnings() {
            return linesLabelled("warning");
        }

        public List<String> notes() {
            return linesLabelled("note");
        }

        public List<String> nextSteps() {
            return linesLabelled("next");
        }

        private List<String> linesLabelled(String label) {
            return terminal.lines().filter(line -> line.startsWith(label)).toList();
        }
    }

    /** Runs it with these arguments. The first may be several, with spaces between them. */
    public Result run(String... args) {
        return run(new StringWriter(), args);
    }

    /** Runs it with its results going elsewhere. */
    Result run(Writer out, String... args) {
        List<String> all = new ArrayList<>(List.of(args[0].split(" ")));
        all.addAll(List.of(args).subList(1, args.length));
        StringWriter err = new StringWriter();
        latestErr = err;
        StringBuilder terminal = new StringBuilder();
        ToolContext context = context();
        // As in the command itself, results are buffered and messages are not.
        PrintWriter results = new PrintWriter(new BufferedWriter(new Tee(out, terminal)));
        AtomicInteger outer = MemoryStoreProvider.POOLS.get();
        MemoryStoreProvider.POOLS.remove();
        int exit = COMMANDS.parser(
                        all.get(0),
                        context,
                        streams.apply(results),
                        streams.apply(new PrintWriter(new Tee(err, terminal))))
                .execute(all.toArray(String[]::new));
        results.flush();
        assertThat(MemoryStoreProvider.POOLS.get())
                .as("stores opened by %s", all)
                .hasValueLessThan(2);
        // Tests run commands in the middle of others.
        MemoryStoreProvider.POOLS.set(outer);
        return new Result(exit, out.toString(), err.toString(), terminal.toString());
    }

    public ToolContext context() {
        return new ToolContext(
                providers,
                connection -> {
                    connections.add(connection);
                    return brokers;
                },
                ((InstantSource) () -> now).withZone(ZoneOffset.UTC),
                environment,
                user,
                onTerminal,
                () -> stopped,
                Optional.ofNullable(typed).map(keys -> new Keyboard(new StringReader(keys))));
    }

    /** Returns a command with its options set, for a test that runs it step by step. Its messages go to {@link #latestErr}. */
    public <T> T parse(String line, Class<T> type, boolean configured) {
        latestErr = new StringWriter();
        PrintWriter messages = new PrintWriter(latestErr);
        return type.cast(COMMANDS.parser(line.split(" ", -1)[0], context(), messages, messages)
                .parseArgs((line + (configured ? " --config " + config : "")).split(" "))
                .subcommand()
                .commandSpec()
                .userObject());
    }

    /** Also adds everything that is written to a text. */
    private static final class Tee extends FilterWriter {

        private final StringBuilder copy;

        Tee(Writer out, StringBuilder copy) {
            super(out);
            this.copy = copy;
        }

        @Override
        public void write(int c) throws IOException {
            super.write(c);
            copy.append((char) c);
        }

        @Override
        public void write(char[] text, int from, int length) throws IOException {
            super.write(text, from, length);
            copy.append(text, from, length);
        }

        @Override
        public void write(String text, int from, int length) throws IOException {
            super.write(text, from, length);
            copy.append(text, from, from + length);
        }
    }

    /** Runs it with this shell's configuration file. */
    public Result runConfigured(String... args) {
        return runConfigured(List.of(args));
    }

    /** The same with more arguments behind the first. */
    public Result runConfigured(List<String> args, String... more) {
        List<String> all = new ArrayList<>(args);
        all.addAll(List.of(more));
        all.addAll(List.of("--config", config.toString()));
        return run(all.toArray(String[]::new));
    }

    /** Runs it against other brokers. */
    public Result withBrokers(MemoryBrokers others, Supplier<Result> run) {
        brokers = others;
        return run.get();
    }

    /** Returns the registration of a broker beside which a second process stays closed. */
    public static BrokerRegistration refusing(Instant at, String reason) {
        Refusal refusal = new Refusal(Refusal.Kind.DUPLICATE_BROKER, "", Set.of(), reason);
        return BrokerRegistration.running("first", "").withRefusal(new ProcessRefusal("second", at, refusal));
    }
}
