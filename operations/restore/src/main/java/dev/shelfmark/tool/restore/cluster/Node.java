package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.support.cli.ConfigFile;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;

/**
 * A broker or controller of the new cluster.
 *
 * @param file the path of the node's {@code server.properties}
 * @param settings the contents of that file, which may include secrets
 */
record Node(String file, Map<String, String> settings) {

    /**
     * The settings whose values a restore needs. They must not contain placeholders, because a placeholder may resolve
     * differently on this machine than on the node.
     */
    private static final List<String> READ_BY_RESTORE = List.of(
            "node.id",
            "process.roles",
            "broker.rack",
            "log.dirs",
            "log.dir",
            "metadata.log.dir",
            "controller.listener.names");

    private static final String PLUGIN_PREFIX = "remote.log.metadata.manager.impl.prefix";
    private static final String PLACEHOLDER = "${";
    private static final String WRITE_THE_VALUE =
            " has a placeholder, which only that node can resolve; write its value into this copy of the file";

    /**
     * Reads the files of all nodes.
     *
     * @throws CommandException if the nodes do not form a cluster that can serve tiered records
     */
    static List<Node> read(List<Path> files) {
        Map<Integer, Node> nodes = new TreeMap<>();
        for (Path file : files) {
            Node node = new Node(file.toString(), Utils.propsToStringMap(ConfigFile.properties(file)));
            node.validate();
            node.require(nodes.put(node.id(), node) == null, "another file has node.id=" + node.id() + " too");
        }
        Set<String> controllers = nodes.values().stream()
                .filter(Node::controller)
                .map(node -> node.get("node.id"))
                .collect(Collectors.toSet());
        if (controllers.isEmpty() || nodes.values().stream().noneMatch(Node::broker)) {
            throw CommandException.usage("--nodes needs the server.properties of every controller and every broker");
        }
        for (Node node : nodes.values()) {
            for (String voter : node.list("controller.quorum.voters")) {
                node.require(
                        controllers.contains(voter.replaceFirst("@.*", "")),
                        "the controller " + voter
                                + " is not among --nodes; add its file, or it may start the cluster without any topic");
            }
        }
        List<Node> all = List.copyOf(nodes.values());
        all.forEach(node -> node.requireFilesOfBootstrapServers(all));
        return all;
    }

    /**
     * Checks that the operator has given a file for every controller of a dynamic quorum. Such a quorum has no list of
     * voters, and its bootstrap servers may be aliases, so we can only compare their number.
     */
    private void requireFilesOfBootstrapServers(List<Node> nodes) {
        List<String> controllers = nodes.stream()
                .filter(Node::controller)
                .map(Node::controllerAddress)
                .toList();
        Set<String> servers = new TreeSet<>(list("controller.quorum.bootstrap.servers"));
        if (dynamicQuorum() && servers.size() > controllers.size()) {
            controllers.forEach(servers::remove);
            throw CommandException.usage(file
                    + ": controller.quorum.bootstrap.servers lists more controllers than --nodes does. For each of "
                    + Formats.some(servers)
                    + ", either add its file or, if it should not be a voter, remove it from this copy of the file");
        }
    }

    /**
     * Returns how many partitions the brokers expect Kafka's metadata topic to have, or {@link Plan#UNKNOWN_PARTITIONS} if
     * a placeholder hides the number.
     */
    static int metadataTopicPartitions(List<Node> brokers) {
        Set<Integer> counts = new TreeSet<>();
        for (Node broker : brokers) {
            String prefix = broker.settings()
                    .getOrDefault(PLUGIN_PREFIX, "rlmm.config.")
                    .strip();
            String value = broker.get(prefix + MetadataTopic.PARTITIONS_SETTING);
            if ((prefix + value).contains(PLACEHOLDER)) {
                return Plan.UNKNOWN_PARTITIONS;
            }
            broker.require(value.matches("|[1-9]\\d{0,5}"), "set " + MetadataTopic.PARTITIONS_SETTING + " to a number");
            counts.add(value.isEmpty() ? MetadataTopic.DEFAULT_PARTITIONS : Integer.parseInt(value));
            broker.require(counts.size() == 1, MetadataTopic.PARTITIONS_SETTING + " differs from " + brokers.get(0));
        }
        return counts.iterator().next();
    }

    private void validate() {
        READ_BY_RESTORE.forEach(key -> require(!get(key).contains(PLACEHOLDER), key + WRITE_THE_VALUE));
        require(get("node.id").matches("\\d{1,9}"), "set node.id to a number");
        require(broker() || controller(), "set process.roles");
        require(!list("controller.listener.names").isEmpty(), "set controller.listener.names");
        require(broker() ? !logDirectories().isEmpty() : !directories().isEmpty(), "set log.dirs");
        require(
                Boolean.parseBoolean(get("remote.log.storage.system.enable")),
                "set remote.log.storage.system.enable=true");
        if (broker()) {
            require(
                    !get("remote.log.storage.manager.class.name").isEmpty(),
                    "set remote.log.storage.manager.class.name");
            require(
                    get("remote.log.metadata.manager.class.name").startsWith("dev.shelfmark."),
                    "set remote.log.metadata.manager.class.name to Shelfmark's class, or the broker will not"
                            + " find any tiered data");
        }
        if (controller() && dynamicQuorum()) {
            require(
                    !controllerAddress().contains(PLACEHOLDER),
                    "the listener " + controllerListener() + WRITE_THE_VALUE);
            require(
                    controllerAddress().matches("(?!0\\.0\\.0\\.0:).+:\\d+"),
                    "add the host and port of " + controllerListener() + " to advertised.listeners");
        }
    }

    private void require(boolean condition, String otherwise) {
        if (!condition) {
            throw CommandException.usage(file + ": " + otherwise);
        }
    }

    /** Returns a setting, or an empty string. */
    String get(String key) {
        return settings.getOrDefault(key, "").strip();
    }

    private List<String> list(String key) {
        return Stream.of(get(key).split(","))
                .map(String::strip)
                .filter(item -> !item.isEmpty())
                .toList();
    }

    int id() {
        return Integer.parseInt(get("node.id"));
    }

    boolean broker() {
        return list("process.roles").contains("broker");
    }

    boolean controller() {
        return list("process.roles").contains("controller");
    }

    /** Whether any of the node's listeners accepts SCRAM logins. */
    boolean usesScram() {
        return settings.entrySet().stream()
                .anyMatch(setting -> setting.getKey().endsWith("sasl.enabled.mechanisms")
                        && setting.getValue().contains("SCRAM-"));
    }

    boolean dynamicQuorum() {
        return get("controller.quorum.voters").isEmpty();
    }

    String controllerListener() {
        return list("controller.listener.names").get(0);
    }

    /** Returns the host and port at which others reach this controller, or an empty string. */
    String controllerAddress() {
        String scheme = controllerListener() + "://";
        return Stream.concat(list("advertised.listeners").stream(), list("listeners").stream())
                .filter(listener -> listener.regionMatches(true, 0, scheme, 0, scheme.length()))
                .map(listener -> listener.substring(scheme.length()))
                .findFirst()
                .orElse("");
    }

    List<String> logDirectories() {
        return list(get("log.dirs").isEmpty() ? "log.dir" : "log.dirs");
    }

    String metadataDirectory() {
        return get("metadata.log.dir").isEmpty() ? logDirectories().get(0) : get("metadata.log.dir");
    }

    /** Returns all directories, as paths on the node's machine. */
    List<String> directories() {
        return Stream.concat(logDirectories().stream(), list("metadata.log.dir").stream())
                .distinct()
                .toList();
    }

    /**
     * Returns the place under {@code root} where the restore writes the contents of one of the {@link #directories}.
     */
    Path written(Path root, String directory) {
        return root.resolve("node-" + id()).resolve("dir-" + (directories().indexOf(directory) + 1));
    }

    /** Returns only the file name, because the settings may contain secrets. */
    @Override
    public String toString() {
        return file;
    }
}
