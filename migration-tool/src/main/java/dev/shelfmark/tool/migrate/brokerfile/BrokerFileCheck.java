package dev.shelfmark.tool.migrate.brokerfile;

import static dev.shelfmark.tool.migrate.shared.BrokerInstructions.CLASS_PATH;
import static dev.shelfmark.tool.migrate.shared.BrokerInstructions.TIERING;
import static dev.shelfmark.tool.support.kafka.MetadataTopic.DEFAULT_PARTITIONS;
import static dev.shelfmark.tool.support.kafka.MetadataTopic.PARTITIONS_SETTING;

import dev.shelfmark.config.DuplicateJarCheck;
import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacle.Kind;
import dev.shelfmark.tool.migrate.strimzi.ManifestChange;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.ClusterLayout;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.utils.internals.ChildFirstClassLoader;

/** Finds the problems that a broker would run into if it were restarted with a given file. Changes nothing. */
public final class BrokerFileCheck {

    private static final String LISTENER = "remote.log.metadata.manager.listener.name";
    private static final Pattern CLIENT_SETTING =
            Pattern.compile("remote\\.log\\.metadata\\.(common\\.client|producer|consumer|admin)\\..+");
    private static final String KEEP =
            "Keep the settings of Kafka's own manager, because it serves the tiered data" + " until the cutover";

    private final Migration run;
    private final BrokerFile file;
    private final FileAccessCheck access;
    private final List<Obstacle> found = new ArrayList<>();

    private BrokerFileCheck(Migration run, BrokerFile file) {
        this.run = run;
        this.file = file;
        this.access = new FileAccessCheck(file, run.context.user());
    }

    /**
     * Returns every obstacle in a file.
     *
     * @param withLogin whether to test the broker's login to the store too. This requires that the command's own login
     *     works
     */
    public static List<Obstacle> check(Migration run, BrokerFile file, boolean withLogin) {
        BrokerFileCheck check = new BrokerFileCheck(run, file);
        Optional<String> unknown = file.whyUnknown(check.kafkasSettings());
        if (unknown.isPresent()) {
            check.leaveLoginToKafkasUser("the settings and the broker's login were", unknown.get());
            return check.found;
        }
        check.checkKafkasSettings();
        check.checkPrefixes();
        ClusterLayout layout = run.readLayout();
        check.checkPartitions(layout);
        if (file.change() == null) {
            check.checkKafkasManager(layout);
        } else {
            // Strimzi itself writes the listener and the login of Kafka's own manager.
            check.found.addAll(file.change().obstacles());
        }
        check.checkPlugin(withLogin);
        return check.found;
    }

    /** Returns the values of Kafka's own settings on which the checks rely. */
    private List<String> kafkasSettings() {
        return file.settings().entrySet().stream()
                .filter(setting -> setting.getKey().startsWith("remote.log.metadata.manager.")
                        || setting.getKey().equals(TIERING)
                        || setting.getKey().endsWith(PARTITIONS_SETTING))
                .map(Map.Entry::getValue)
                .toList();
    }

    private void checkPlugin(boolean withLogin) {
        if (file.distrust() == null && !requireOwnAccess(file.loginFiles())) {
            return;
        }
        access.ofLogDirectory().ifPresent(found::add);
        List<Obstacle> closed = file.namedFiles().stream()
                .flatMap(named -> access.ofBroker(List.of(named)).stream())
                .toList();
        found.addAll(closed);
        Optional<String> unknown = file.whyUnknown(file.ownSettings().values());
        if (unknown.isPresent()) {
            run.context.providers().stream()
                    .filter(store -> store.name().equals(file.prefixed().get(RlmmConfig.STORE)))
                    .forEach(this::checkClassPath);
            leaveLoginToKafkasUser("the plugin's settings and the broker's login were", unknown.get());
            return;
        }
        validate().ifPresent(config -> {
            checkClassPath(config.provider());
            Optional<String> untestable = whyLoginIsNotTestable(config);
            if (untestable.isPresent()) {
                leaveLoginToKafkasUser("the broker's login was", untestable.get());
            } else if (withLogin && closed.stream().noneMatch(Obstacle::blocks)) {
                checkLogin(config);
            } else {
                notTried(
                        "the broker's login was not tested yet",
                        "The migration tests it once the roles exist and any errors are corrected");
            }
        });
    }

    private Optional<String> whyLoginIsNotTestable(RlmmConfig config) {
        if (file.change() != null) {
            // The pod has the brokers' user and volumes, and the resource is the operator's own file.
            return Optional.empty();
        }
        return Optional.ofNullable(file.distrust())
                .or(() -> LoginSources.whyNotTestable(config.storeValues(), TrustedFiles.of(run.context)));
    }

    /**
     * Advises a test that has only the broker's own access. The command always names the user {@code kafka}, because
     * the file could make us take root for the broker's user, by naming a log directory that belongs to root.
     */
    private void leaveLoginToKafkasUser(String subject, String why) {
        String path = file.path().toAbsolutePath().toString();
        notTried(
                subject + " not tested, because " + why,
                "Before you restart the broker, test the login on its machine as the user who runs Kafka, with any"
                        + " variables and credentials that the service provides. The command must list your cluster"
                        + " exactly as your own 'shelfmark state' does: sudo -u kafka shelfmark state"
                        + " --config " + (path.matches("[\\w./-]+") ? path : "'" + path.replace("'", "'\\''") + "'"));
    }

    /** Reports a path that this command cannot read and returns false, because further tests would blame the broker. */
    private boolean requireOwnAccess(List<Path> paths) {
        Optional<Obstacle> closed = access.ofCommand(paths);
        closed.ifPresent(found::add);
        return closed.isEmpty();
    }

    private void checkKafkasSettings() {
        if (!Boolean.parseBoolean(file.get(TIERING))) {
            wrong(TIERING + " is not true", "Set it to true");
        }
        String className = file.get(BrokerInstructions.CLASS_NAME);
        if (!BrokerInstructions.isPlugin(className)) {
            wrong(
                    BrokerInstructions.CLASS_NAME + " is " + (className.isEmpty() ? "not set" : className),
                    "Set it to " + BrokerInstructions.PLUGIN_CLASS);
        }
    }

    /**
     * Finds settings that lack the prefix. The plugin cannot complain about them, because the broker never passes them
     * on.
     */
    private void checkPrefixes() {
        Set<String> known = new TreeSet<>(RlmmConfig.configDef().names());
        run.context.providers().forEach(store -> known.addAll(store.configDef().names()));
        for (String key : known) {
            if (file.settings().containsKey(key)) {
                wrong(
                        "the broker does not pass " + key + " to the plugin",
                        "Add the prefix " + file.prefix() + " to the setting");
            }
        }
    }

    private void checkPartitions(ClusterLayout layout) {
        String partitions = file.get(file.prefix() + PARTITIONS_SETTING);
        String expected = partitions.isEmpty() ? Integer.toString(DEFAULT_PARTITIONS) : partitions;
        layout.metadataTopic()
                .map(topic -> Integer.toString(topic.partitions().size()))
                .filter(actual -> !actual.equals(expected))
                .ifPresent(actual -> wrong(
                        "Kafka's own manager expects " + expected
                                + (expected.equals("1") ? " partition in " : " partitions in ") + MetadataTopic.NAME
                                + ", which has " + actual,
                        "Set " + file.prefix() + PARTITIONS_SETTING + "=" + actual));
    }

    private void checkKafkasManager(ClusterLayout layout) {
        boolean hasAddress = file.prefixed().keySet().stream().anyMatch(key -> key.endsWith(".bootstrap.servers"));
        if (file.get(LISTENER).isEmpty() && !hasAddress) {
            wrong(LISTENER + " is not set", KEEP);
        }
        file.brokerId()
                .filter(layout::isRunning)
                .or(() ->
                        layout.knownBrokers().stream().filter(layout::isRunning).findFirst())
                .ifPresent(this::compareWithRunningBroker);
    }

    private void compareWithRunningBroker(int broker) {
        Config running = run.kafka.brokerSettings(Set.of(broker)).get(broker);
        if (running == null) {
            notTried(
                    "could not be compared with the settings of the running broker " + broker,
                    "The broker did not answer in time, or hides its settings from this login. " + Acls.ADVICE);
            return;
        }
        ConfigEntry runningClass = running.get(BrokerInstructions.CLASS_NAME);
        if (runningClass != null && BrokerInstructions.isPlugin(String.valueOf(runningClass.value()))) {
            // The broker already runs the plugin, so the file may differ on purpose, to correct a mistake.
            return;
        }
        ConfigEntry before = running.get(LISTENER);
        String listener = file.get(LISTENER);
        if (before != null
                && before.value() != null
                && !listener.isEmpty()
                && !listener.equalsIgnoreCase(before.value())) {
            wrong(LISTENER + " is " + listener + ", but broker " + broker + " runs with " + before.value(), KEEP);
        }
        String prefix = file.prefix();
        List<String> dropped = running.entries().stream()
                .map(ConfigEntry::name)
                .filter(key -> key.startsWith(prefix) && !file.settings().containsKey(key))
                .filter(key ->
                        CLIENT_SETTING.matcher(key.substring(prefix.length())).matches())
                .sorted()
                .toList();
        if (!dropped.isEmpty()) {
            wrong(
                    String.join(", ", dropped) + " is missing, although broker " + broker
                            + " is currently running with it",
                    KEEP);
        }
    }

    /** Validates the settings as the plugin would. Returns empty if they cannot be resolved or parsed. */
    private Optional<RlmmConfig> validate() {
        try {
            RlmmConfig config = new RlmmConfig(file.forPlugin(run.clusterId), run.context.providers());
            Path state = config.stateDirectory().normalize();
            file.logDirectories().stream()
                    .filter(logs -> state.startsWith(logs) && !state.equals(logs))
                    .forEach(logs -> refused(config.stateDirectoryInside(logs)));
            return Optional.of(config);
        } catch (ConfigException e) {
            refused(e);
        } catch (CommandException unresolved) {
            missingHere(String.valueOf(unresolved.getMessage()), "Correct the placeholder or its config provider");
        }
        return Optional.empty();
    }

    private void checkClassPath(StoreProvider store) {
        String classPath = file.get(CLASS_PATH);
        ManifestChange change = file.change();
        if (change != null && change.isPluginInKafkaImage()) {
            notTried(
                    "the plugin should be in the Kafka image, where this command cannot test " + CLASS_PATH + "="
                            + classPath,
                    "If the plugin is not there, Strimzi stops the roll at the first broker");
            return;
        }
        if (classPath.isEmpty()) {
            if (change != null) {
                wrong(CLASS_PATH + " is not set", "Copy that line from add-to-kafka.yaml");
            } else {
                notTried(
                        CLASS_PATH + " is not set",
                        "This only works if the plugin's single jar is on the broker's own class path");
            }
            return;
        }
        try (ChildFirstClassLoader loader =
                new ChildFirstClassLoader(classPath, ClassLoader.getPlatformClassLoader())) {
            List<Path> jars = Stream.of(loader.getURLs())
                    .map(jar -> Path.of(URI.create(jar.toString())))
                    .sorted()
                    .toList();
            List<Path> paths = new ArrayList<>(file.classPathEntries());
            paths.addAll(jars);
            if (!requireOwnAccess(paths)) {
                return;
            }
            whyNotOpened(jars)
                    .ifPresentOrElse(
                            why -> notTried(
                                    "the class path was not tested, because " + why,
                                    "Unpack the plugin as root, into a directory that only root can change"),
                            () -> checkJars(loader, store));
            access.ofBroker(paths).ifPresent(found::add);
        } catch (ConfigException e) {
            refused(e);
        } catch (IOException e) {
            throw CommandException.usage("cannot read " + classPath + ": " + FileErrors.reason(e), e);
        }
    }

    /** A mere search in a jar can make Java open other files, and Java 17 downloads whatever the jar's index names. */
    private Optional<String> whyNotOpened(List<Path> jars) {
        TrustedFiles trusted = TrustedFiles.of(run.context);
        return file.change() != null
                ? Optional.empty()
                : jars.stream()
                        .flatMap(jar -> trusted.objectionTo(jar).stream())
                        .findFirst();
    }

    private void checkJars(ChildFirstClassLoader loader, StoreProvider store) {
        DuplicateJarCheck.require(loader);
        boolean isComplete = Stream.of(
                        BrokerInstructions.PLUGIN_CLASS, store.getClass().getName())
                .allMatch(name -> loader.findResource(name.replace('.', '/') + ".class") != null);
        if (!isComplete) {
            missingHere(
                    CLASS_PATH + "=" + file.get(CLASS_PATH) + " does not contain the plugin for the store "
                            + store.name(),
                    "Unpack that plugin, and set the class path to its directory, followed by /*");
        }
    }

    private void checkLogin(RlmmConfig config) {
        for (Map.Entry<String, Object> setting : config.storeValues().entrySet()) {
            if (setting.getKey().endsWith(".file")
                    && setting.getValue() instanceof String path
                    && !path.isEmpty()
                    && !Files.exists(Path.of(path))) {
                missingHere(
                        "the broker's login needs " + path + " (" + setting.getKey() + "), which does not exist",
                        "Create that file, and make it readable only by Kafka's user");
                return;
            }
        }
        boolean hasSchema = run.administration.schema().current() > 0;
        Optional<ClusterRecord> record = hasSchema ? run.administration.cluster(run.clusterId) : Optional.empty();
        StoreContext context = new StoreContext(
                config.storeValues(),
                config.retention(),
                StoreContext.Role.BROKER,
                "shelfmark-command",
                StoreListener.NONE);
        try (CatalogueStore store = config.provider().open(context)) {
            if (hasSchema) {
                store.verify();
                requireSameCatalogue(store, record);
            } else {
                store.administration().schema();
                warnOfMissingSchema(store);
            }
        } catch (StoreException e) {
            found.add(Obstacle.error(
                    Kind.BROKER_LOGIN,
                    file + ": the broker could not use the catalogue: " + e.getMessage(),
                    file.isOnItsBroker()
                            ? "Do not restart any broker with this file"
                            : "If this login only works from a broker's machine, run this check there"));
        } catch (ConfigException e) {
            refused(e);
        }
    }

    /**
     * Checks that the broker and the command reach the same catalogue. Their addresses may differ, for example because
     * of a pooler, so we compare the cluster's record, which includes the time of its last change.
     */
    private void requireSameCatalogue(CatalogueStore store, Optional<ClusterRecord> record) {
        if (!store.cluster(run.clusterId).equals(record)) {
            found.add(Obstacle.error(
                    Kind.BROKER_LOGIN,
                    file + ": the broker would use another catalogue (" + store.address() + ") than this command ("
                            + run.store.address() + ")",
                    "Name the same catalogue in both files"));
        }
    }

    private void warnOfMissingSchema(CatalogueStore store) {
        String otherAddress = store.address().equals(run.store.address())
                ? ""
                : ". It is also unknown whether " + store.address() + " is the same catalogue as this command's "
                        + run.store.address();
        notTried(
                "the broker's login works, but its privileges cannot be tested until the catalogue exists"
                        + otherAddress,
                "Give 'shelfmark migrate' the same --broker-config, so that it repeats the test before"
                        + " the first restart");
    }

    private void refused(ConfigException e) {
        wrong(
                "the plugin rejects its settings: "
                        + String.valueOf(e.getMessage()).replaceFirst("\\.$", ""),
                "The broker would not start");
    }

    private void wrong(String problem, String cure) {
        found.add(Obstacle.error(Kind.BROKER_SETTING, file + ": " + problem, cure));
    }

    private void notTried(String problem, String cure) {
        found.add(Obstacle.warning(Kind.NOT_TRIED, file + ": " + problem, cure));
    }

    /** Reports something that is missing on this machine. That is an error only if the broker runs on this machine. */
    private void missingHere(String problem, String cure) {
        if (file.isOnItsBroker()) {
            wrong(problem, cure);
        } else {
            notTried("on this machine, " + problem, "To test this properly, run this check on the broker as root");
        }
    }
}
