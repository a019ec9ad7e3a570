package dev.shelfmark.compat.broker;

import dev.shelfmark.servers.Ports;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * A Kafka cluster of real processes, with tiered storage in files.
 *
 * <p>A single broker is its own controller. Several brokers get a separate controller, so that any broker can be
 * killed. {@link #close} or the exit of this JVM stops all processes and removes all files. If this JVM is killed, the
 * brokers halt by themselves.
 */
public final class TestCluster implements AutoCloseable {

    private static final Duration FENCING_LIMIT = Duration.ofMinutes(2);
    private static final int CONTROLLER_ID = 100;

    /** The broker properties for Kafka's topic-based manager. */
    public static final Map<String, String> KAFKAS_CATALOGUE = Map.of(
            "rlmm.config.remote.log.metadata.topic.num.partitions", "3",
            "rlmm.config.remote.log.metadata.topic.replication.factor", "1",
            "rlmm.config.remote.log.metadata.topic.min.isr", "1");

    private final String clusterId;
    private final Path directory;
    private final Map<Integer, Broker> brokers = new TreeMap<>();
    private final @Nullable Broker controller;
    private final StringJoiner bootstrapServers = new StringJoiner(",");
    private final StringJoiner securedBootstrapServers = new StringJoiner(",");
    private final Duration upLimit;
    private final Thread onExit = new Thread(this::remove, "remove-test-cluster");
    private final Admin admin;

    private TestCluster(Builder spec, Path directory) {
        this.directory = directory;
        this.clusterId = spec.clusterId;
        this.upLimit = spec.upLimit;
        KafkaDistribution kafka = spec.kafka != null ? spec.kafka : KafkaDistribution.locate();
        NodeRuntime runtime = new NodeRuntime(kafka, directory, spec.tiedToParent, spec.jvm);
        runtime.prepare();
        try (Ports ports = new Ports()) {
            int controllerPort = ports.next();
            Map<String, String> properties = NodeProperties.controller(CONTROLLER_ID, controllerPort);
            Path node = directory.resolve("controller");
            this.controller = spec.brokers == 1 ? null : new Broker(CONTROLLER_ID, node, runtime, properties);
            for (int id = 1; id <= spec.brokers; id++) {
                addBroker(id, spec, runtime, ports, controllerPort);
            }
        }
        Map<String, Object> adminConfig = new HashMap<>();
        adminConfig.put(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrapServers());
        adminConfig.put(AdminClientConfig.RECONNECT_BACKOFF_MAX_MS_CONFIG, 200);
        this.admin = Admin.create(adminConfig);
    }

    private void addBroker(int id, Builder spec, NodeRuntime runtime, Ports ports, int controllerPort) {
        int clientPort = id == 1 && spec.port != 0 ? spec.port : ports.next();
        Map<String, String> properties = spec.brokers == 1
                ? NodeProperties.combined(id, clientPort, controllerPort, spec.brokers)
                : NodeProperties.broker(id, clientPort, CONTROLLER_ID, controllerPort, spec.brokers);
        Path node = directory.resolve("broker-" + id);
        properties.putAll(NodeProperties.remoteStorage(remoteTier(), Broker.controlDirectory(node)));
        properties.putAll(spec.config);
        if (!spec.users.isEmpty()) {
            int securedPort = ports.next();
            NodeProperties.addLogin(properties, securedPort, spec.users);
            securedBootstrapServers.add("127.0.0.1:" + securedPort);
        }
        brokers.put(id, new Broker(id, node, runtime, properties));
        bootstrapServers.add("127.0.0.1:" + clientPort);
    }

    public static Builder builder() {
        return new Builder();
    }

    /** Describes a cluster. */
    public static final class Builder {

        private int brokers = 1;
        private final Map<String, String> config = new HashMap<>(KAFKAS_CATALOGUE);
        private String clusterId = Uuid.randomUuid().toString();
        private @Nullable KafkaDistribution kafka;
        private @Nullable Path directory;
        private int port;
        private boolean tiedToParent = true;
        private Map<String, String> users = Map.of();
        private List<String> jvm = NodeRuntime.SMALL;
        private Duration upLimit = Duration.ofMinutes(5);

        private Builder() {}

        /** The number of brokers. Default: 1. */
        public Builder brokers(int count) {
            this.brokers = count;
            return this;
        }

        /** A property of every broker. */
        public Builder brokerConfig(String key, String value) {
            config.put(key, value);
            return this;
        }

        public Builder brokerConfig(Map<String, String> properties) {
            config.putAll(properties);
            return this;
        }

        /**
         * Replaces Kafka's own manager with these {@code remote.log.metadata.manager.*} and {@code rlmm.config.*}
         * properties.
         */
        public Builder catalogue(Map<String, String> properties) {
            config.keySet().removeIf(TestCluster::isCatalogueSetting);
            config.putAll(properties);
            return this;
        }

        /** Kafka's cluster id. Default: random. */
        public Builder clusterId(String id) {
            this.clusterId = id;
            return this;
        }

        /** The directory for all files, which must not exist. Default: a temporary one. */
        public Builder directory(Path place) {
            this.directory = place;
            return this;
        }

        /** The port of the first broker. Default: a free one. */
        public Builder port(int first) {
            this.port = first;
            return this;
        }

        /** Keeps the brokers running after this JVM exits, unless the cluster is closed. */
        public Builder outlivingParent() {
            this.tiedToParent = false;
            return this;
        }

        /** Adds a SASL PLAIN listener to every broker, with these user names and passwords. */
        public Builder users(Map<String, String> passwords) {
            this.users = Map.copyOf(passwords);
            return this;
        }

        /** Uses the JVM options of Kafka's own start script, for measurements. */
        public Builder asInProduction() {
            return asInProduction(1024);
        }

        /** Like {@link #asInProduction()}, with a heap other than 1,024 MiB. */
        public Builder asInProduction(long heapMib) {
            this.jvm = NodeRuntime.asInProduction(heapMib);
            return this;
        }

        /** Another option of the brokers' JVMs, such as {@code -Duser.timezone=IST}. */
        public Builder jvmOption(String option) {
            this.jvm = Stream.concat(jvm.stream(), Stream.of(option)).toList();
            return this;
        }

        /** How long the brokers may take to start. Default: five minutes. */
        public Builder upWithin(Duration limit) {
            this.upLimit = limit;
            return this;
        }

        /** The Kafka release. Default: the build's. */
        public Builder kafka(KafkaDistribution distribution) {
            this.kafka = distribution;
            return this;
        }

        /** Starts the cluster and waits until every broker serves. */
        public TestCluster start() {
            return startAfter(id -> {});
        }

        /** Like {@link #start}, but first passes the cluster id to a callback, for example to register it. */
        public TestCluster startAfter(Consumer<String> preparation) {
            TestCluster cluster = create();
            try {
                preparation.accept(clusterId);
                cluster.startAll();
                return cluster;
            } catch (RuntimeException e) {
                cluster.printLogs(System.err);
                cluster.close();
                throw e;
            }
        }

        /** Creates the cluster without formatting or starting any node. */
        TestCluster create() {
            try {
                Path place = directory != null
                        ? Files.createDirectories(directory)
                        : Files.createTempDirectory("shelfmark-cluster-");
                return new TestCluster(this, place);
            } catch (IOException e) {
                throw new UncheckedIOException("cannot create the cluster's directory", e);
            }
        }
    }

    static boolean isCatalogueSetting(String key) {
        return key.startsWith("rlmm.config.") || key.startsWith("remote.log.metadata.manager.class.");
    }

    private void startAll() {
        Runtime.getRuntime().addShutdownHook(onExit);
        nodes().forEach(node -> node.format(clusterId));
        nodes().forEach(Broker::start);
        brokers.values().forEach(this::awaitUp);
    }

    /** Every process, the controller's first. */
    private List<Broker> nodes() {
        return Stream.concat(controller().stream(), brokers.values().stream()).toList();
    }

    /** Waits until a broker that was started serves. */
    public void awaitUp(Broker broker) {
        Awaitility.await(broker + " to serve")
                .atMost(upLimit)
                .pollInterval(Duration.ofMillis(100))
                .until(() -> broker.started() && servingBrokers().contains(broker.id()));
    }

    /** Waits until the controller has taken a broker out of service. */
    public void awaitDown(Broker broker) {
        Awaitility.await(broker + " to be gone")
                .atMost(FENCING_LIMIT)
                .pollInterval(Duration.ofMillis(100))
                .until(() -> !servingBrokers().contains(broker.id()));
    }

    /** Shuts a broker down cleanly, restarts it and waits until it serves. */
    public void restart(Broker broker) {
        broker.stop();
        broker.start();
        awaitUp(broker);
    }

    private Set<Integer> servingBrokers() {
        try {
            return Kafka.answer(admin.describeCluster().nodes(), "asking which brokers serve").stream()
                    .map(Node::id)
                    .collect(Collectors.toSet());
        } catch (IllegalStateException notYet) {
            return Set.of();
        }
    }

    /** Kafka's cluster id. */
    public String clusterId() {
        return clusterId;
    }

    /** The directory with all files of the cluster. */
    public Path directory() {
        return directory;
    }

    /** The address of every broker. */
    public String bootstrapServers() {
        return bootstrapServers.toString();
    }

    /** The address of every broker for clients that log in; empty without {@link Builder#users}. */
    public String securedBootstrapServers() {
        return securedBootstrapServers.toString();
    }

    /** A broker by its node id, from 1. */
    public Broker broker(int id) {
        Broker broker = brokers.get(id);
        if (broker == null) {
            throw new IllegalArgumentException("no broker " + id + "; there are " + brokers.keySet());
        }
        return broker;
    }

    /** The separate controller, if there is one. */
    public Optional<Broker> controller() {
        return Optional.ofNullable(controller);
    }

    /** Every broker, by id. */
    public List<Broker> brokers() {
        return List.copyOf(brokers.values());
    }

    /** The directory that holds the remote segments. */
    public Path remoteTier() {
        return directory.resolve("remote-tier");
    }

    /** A client for everything that the helpers do not cover; closed with the cluster. */
    public Admin admin() {
        return admin;
    }

    /** Creates a tiered topic and waits until every partition has a leader. */
    public TieredTopic create(TopicSpec spec) {
        return TieredTopic.create(this, spec);
    }

    /** The last lines of every node's log. */
    public void printLogs(PrintStream out) {
        for (Broker node : nodes()) {
            out.println("---- the end of the log of " + node + " (" + node.log() + ")");
            out.println(node.logTail());
        }
    }

    /** Kills every process and removes every file. */
    @Override
    public void close() {
        remove();
        admin.close(Duration.ZERO);
        try {
            Runtime.getRuntime().removeShutdownHook(onExit);
        } catch (IllegalStateException exiting) {
            // The JVM is already shutting down.
        }
    }

    /** Leaves the processes and files as they are, for someone else to end and remove. */
    public void abandon() {
        Runtime.getRuntime().removeShutdownHook(onExit);
        admin.close(Duration.ZERO);
    }

    private synchronized void remove() {
        nodes().stream().filter(Broker::alive).forEach(Broker::kill);
        FileTrees.delete(directory);
    }
}
