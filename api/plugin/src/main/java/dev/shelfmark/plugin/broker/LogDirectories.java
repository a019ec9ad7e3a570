package dev.shelfmark.plugin.broker;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.management.MalformedObjectNameException;
import javax.management.ObjectName;

/**
 * Reads Kafka's own files in a broker's log directories. Kafka tells a plugin only the first of {@code log.dirs}, so we
 * find the others in the names of Kafka's MBeans. Thread-safe.
 */
public final class LogDirectories implements LocalLogs {

    private static final String MBEANS = "kafka.log:type=LogManager,name=LogDirectoryOffline";
    private static final String META_PROPERTIES = "meta.properties";
    private static final Pattern TOPIC_ID_ROW = Pattern.compile("topic_id: \\S+");
    private static final Pattern EPOCH_ROW = Pattern.compile("-?\\d+ -?\\d+");
    private static final Pattern LOG_START_ROW = Pattern.compile("\\S+ \\d+ -?\\d+");
    private static final Pattern SEGMENT = Pattern.compile("\\d{20}\\.log");
    private static final Pattern SUFFIXED = Pattern.compile("(.+)\\.[^.-]+-(stray|delete|future)");
    private static final String FUTURE = "-future";
    private static final String LOG_STARTS = "log-start-offset-checkpoint";
    private static final String PARTITION_METADATA = "partition.metadata";

    /** The stray, deleted and future folders of each partition in a log directory, at a modification time of that directory. */
    private record Listing(long modifiedMs, Map<String, List<Path>> suffixed) {}

    private final Path first;
    private final int brokerId;
    private final Map<Path, Listing> listings = new ConcurrentHashMap<>();

    /** The log directories that the MBeans name, or an empty list if they have not named any yet. */
    private volatile List<Path> named = List.of();

    public LogDirectories(Path first, int brokerId) {
        this.first = first;
        this.brokerId = brokerId;
    }

    /**
     * Returns the log directory that contains a path, if there is one. The path need not exist. Our state directory
     * must not be a subfolder of a log directory, because Kafka treats every folder in a log directory as a partition,
     * and refuses to start if a folder is not named like one.
     */
    public Optional<Path> containing(Path path) {
        if (path.equals(first)) {
            // The default state directory is always allowed, even if it lies inside a former log directory.
            return Optional.empty();
        }
        Path absolute = path.toAbsolutePath();
        if (upFrom(absolute.normalize()).skip(1).anyMatch(first.toAbsolutePath().normalize()::equals)) {
            return Optional.of(first);
        }
        // We recognise a log directory by this file, because the MBeans can be hidden, and meta.properties also exists
        // in metadata.log.dir.
        return upFrom(withoutLinks(absolute))
                .skip(1)
                .filter(parent -> Files.exists(parent.resolve("recovery-point-offset-checkpoint")))
                .findFirst();
    }

    private static Stream<Path> upFrom(Path path) {
        return Stream.iterate(path, Objects::nonNull, Path::getParent);
    }

    private static Path withoutLinks(Path path) {
        try {
            return path.toRealPath();
        } catch (IOException notThereYet) {
            Path parent = path.getParent();
            return parent == null ? path : withoutLinks(parent).resolve(path.getFileName());
        }
    }

    /**
     * {@inheritDoc}
     *
     * <p>This is the offset just before the first local segment, provided that it is still part of the log. We check
     * that with the leader epochs, because Kafka removes those below the log start offset at once, but saves the log
     * start offset itself only once a minute.
     */
    @Override
    public EpochOffset lastRemoteOffset(String topic, PartitionKey key) throws IOException {
        try {
            Optional<Path> log = find(topic, key);
            if (log.isEmpty()) {
                return EpochOffset.NONE;
            }
            // The segments are listed first, so that the epochs are at least as recent if retention runs meanwhile.
            long offset = firstLocalOffset(log.get()) - 1;
            return offset < 0 ? EpochOffset.NONE : withEpoch(offset, log.get());
        } catch (IllegalArgumentException e) {
            throw unknownFormat(e);
        }
    }

    /**
     * {@inheritDoc}
     *
     * <p>The start of the first leader epoch is usually right, and certainly belongs to this log. However, Kafka writes
     * that file a moment late, leaves it too low in a replica that was built from the remote tier, and leaves it too
     * high when a kill sets the log start offset back. We therefore prefer Kafka's metric, unless it may belong to
     * another log.
     */
    @Override
    public LogStart logStart(String topic, PartitionKey key) throws IOException {
        try {
            Optional<Path> found = find(topic, key);
            if (found.isEmpty()) {
                return LogStart.OF_NEW_LOG.withoutLocalSegments();
            }
            Path log = found.get();
            LogMetrics metrics = new LogMetrics(topic, key.partition());
            List<EpochOffset> epochs = epochStarts(log);
            EpochOffset firstEpoch = epochs.isEmpty() ? new EpochOffset(0, 0) : epochs.get(0);
            long offset = firstEpoch.offset();
            // The metric is read last, so that it is not the older of the two if the offset moves meanwhile.
            long measured = metrics.logStartOffset().orElse(offset);
            if (measured != offset && !hasNamesake(log) && describes(metrics, log)) {
                offset = measured;
            }
            return new LogStart(
                    offset, firstEpoch.epoch(), firstLocalOffset(log), metrics.isAnyHidden(), new Lineage(epochs));
        } catch (IllegalArgumentException e) {
            throw unknownFormat(e);
        }
    }

    @Override
    public Set<Path> folders(String topic, PartitionKey key) throws IOException {
        Set<Path> folders = new HashSet<>();
        for (Path directory : all()) {
            Path folder = directory.resolve(topic + "-" + key.partition());
            if (Files.isDirectory(folder)) {
                // The first log directory may be spelled differently in its MBean.
                folders.add(folder.toRealPath());
            }
        }
        return folders;
    }

    @Override
    public Optional<Set<String>> folderNames() {
        if (belongToABroker() && !areAllKnown()) {
            return Optional.empty();
        }
        return Optional.of(all().stream()
                .flatMap(LogDirectories::namesIn)
                .map(name -> name.endsWith(FUTURE) ? SUFFIXED.matcher(name).replaceFirst("$1") : name)
                .collect(Collectors.toSet()));
    }

    /** Kafka loads no log from a directory that cannot be listed, so such a directory counts as empty. */
    private static Stream<String> namesIn(Path directory) {
        return Stream.ofNullable(directory.toFile().list()).flatMap(Stream::of);
    }

    /**
     * Reads each folder that a replica has in the known log directories, including the copy of an unfinished move.
     *
     * @throws IOException if a folder cannot be read, for example because Kafka is just renaming it
     */
    public List<ReplicaFolder> replicaFolders(String topic, PartitionKey key) throws IOException {
        // The future folders come first, so that one that Kafka renames meanwhile is found under its new name.
        List<Path> candidates = suffixedFolders(topic + "-" + key.partition())
                .filter(LogDirectories::isFuture)
                .collect(Collectors.toCollection(ArrayList::new));
        all().forEach(directory -> candidates.add(directory.resolve(topic + "-" + key.partition())));
        try {
            List<ReplicaFolder> found = new ArrayList<>();
            for (Path log : candidates) {
                if (isLogOf(key, log)) {
                    long localStart = firstLocalOffset(log);
                    List<EpochOffset> epochs = epochStarts(log);
                    long epochsStart =
                            epochs.isEmpty() ? localStart : epochs.get(0).offset();
                    // The log start offset is read last, so that an expiry cannot make the epochs look late.
                    found.add(
                            new ReplicaFolder(provenLogStart(log, topic, key), epochsStart, localStart, isFuture(log)));
                }
            }
            return found;
        } catch (IllegalArgumentException e) {
            throw unknownFormat(e);
        }
    }

    /**
     * Returns an offset that the log start offset has certainly reached. Unlike {@link #logStart}, this never relies on
     * the epochs, but falls back to the checkpoint that Kafka writes once a minute.
     */
    private long provenLogStart(Path log, String topic, PartitionKey key) throws IOException {
        LogMetrics metrics = new LogMetrics(topic, key.partition());
        OptionalLong measured = metrics.logStartOffset();
        if (measured.isPresent() && !hasNamesake(log) && describes(metrics, log) && !Jmx.isJvmShuttingDown()) {
            return measured.getAsLong();
        }
        // A checkpoint that is older than the folder may describe a deleted topic of the same name.
        Path checkpoint = log.resolveSibling(LOG_STARTS);
        long createdMs = log.resolve(PARTITION_METADATA).toFile().lastModified();
        if (createdMs == 0 || checkpoint.toFile().lastModified() < createdMs) {
            return 0;
        }
        String prefix = topic + " " + key.partition() + " ";
        return Files.readAllLines(checkpoint).stream()
                .filter(line -> line.startsWith(prefix))
                .mapToLong(line -> Long.parseLong(line.substring(prefix.length())))
                .findFirst()
                .orElse(0);
    }

    /** Whether the broker has a stray or deleted log of the same name, such as {@code orders-0.5a1b-stray}. */
    private boolean hasNamesake(Path log) {
        return suffixedFolders(log.getFileName().toString()).anyMatch(folder -> !isFuture(folder));
    }

    private static boolean isFuture(Path folder) {
        return folder.toString().endsWith(FUTURE);
    }

    private Stream<Path> suffixedFolders(String partition) {
        return all().stream()
                .flatMap(directory -> listing(directory).suffixed().getOrDefault(partition, List.of()).stream());
    }

    /** All partitions share a listing until the directory changes, which Kafka's checkpoints do every few seconds. */
    private Listing listing(Path directory) {
        long modifiedMs = directory.toFile().lastModified();
        Listing known = listings.get(directory);
        if (known == null || known.modifiedMs() != modifiedMs) {
            Map<String, List<Path>> suffixed = namesIn(directory)
                    .map(SUFFIXED::matcher)
                    .filter(Matcher::matches)
                    .collect(Collectors.groupingBy(
                            name -> name.group(1),
                            Collectors.mapping(name -> directory.resolve(name.group()), Collectors.toList())));
            known = new Listing(modifiedMs, suffixed);
            listings.put(directory, known);
        }
        return known;
    }

    /**
     * Whether metrics are those of the log in a folder, which matters because they outlast a namesake's folder. They
     * must match the files, or else change while we look, which the metrics of an abandoned log never do.
     */
    private static boolean describes(LogMetrics metrics, Path log) throws IOException {
        LogMetrics.Size measured = metrics.size();
        List<String> segments = segmentNames(log);
        long bytes = segments.stream()
                .mapToLong(name -> log.resolve(name).toFile().length())
                .sum();
        // All empty logs have the same size, but the name of the only segment tells where such a log ends.
        boolean matches = measured.equals(new LogMetrics.Size(segments.size(), bytes))
                && (bytes > 0 || metrics.logEndOffset().equals(OptionalLong.of(firstLocalOffset(log))));
        return matches || !measured.equals(metrics.size());
    }

    private static IOException unknownFormat(IllegalArgumentException cause) {
        return new IOException("its files have an unknown format: " + cause.getMessage(), cause);
    }

    /** Returns a partition's folder, or empty if the plugin runs outside a broker and so has no logs at all. */
    private Optional<Path> find(String topic, PartitionKey key) throws IOException {
        // Matching the exact name excludes the folders that end in -delete, -future or -stray.
        String folder = topic + "-" + key.partition();
        if (isLogOf(key, first.resolve(folder))) {
            return Optional.of(first.resolve(folder));
        }
        List<Path> directories = named();
        for (Path directory : directories) {
            if (isLogOf(key, directory.resolve(folder))) {
                return Optional.of(directory.resolve(folder));
            }
        }
        if (!directories.isEmpty()) {
            throw new IOException("its folder is in none of the log directories " + directories);
        }
        if (belongToABroker()) {
            throw notInTheKnownDirectory();
        }
        return Optional.empty();
    }

    /** Whether the plugin runs in a broker, rather than in a benchmark, for example. */
    public boolean belongToABroker() {
        return Files.exists(first.resolve(META_PROPERTIES)) || areAllKnown();
    }

    /** False if a JMX filter hides the log directories, so that we know only the first. */
    public boolean areAllKnown() {
        return !named().isEmpty();
    }

    /** Whether a failing or unmounted disk keeps us from seeing if it has a folder of this partition. */
    public boolean mayConceal(String topic, int partition) {
        return all().stream().anyMatch(directory -> {
            Path folder = directory.resolve(topic + "-" + partition);
            boolean isCertain = Files.exists(folder) || Files.notExists(folder);
            return !isCertain || !Files.isReadable(directory.resolve(META_PROPERTIES));
        });
    }

    /** Explains a missing folder if not {@linkplain #areAllKnown all log directories are known}. */
    public IOException notInTheKnownDirectory() {
        return new IOException("its folder is not in " + first + ", and the other log directories are unknown,"
                + " because JMX does not show " + MBEANS + "; check metrics.jmx.include and metrics.jmx.exclude");
    }

    /**
     * Whether a folder holds this partition. We accept a folder without a topic id, because Kafka writes the id a
     * moment after creating the folder.
     */
    private static boolean isLogOf(PartitionKey key, Path log) throws IOException {
        Path file = log.resolve(PARTITION_METADATA);
        if (!Files.exists(file)) {
            return Files.isDirectory(log);
        }
        return rows(file, "version: 0", 1, TOPIC_ID_ROW).stream()
                .allMatch(words -> TextualId.parse(words[1]).equals(key.topicId()));
    }

    private static long firstLocalOffset(Path log) throws IOException {
        return segmentNames(log).stream()
                .mapToLong(name -> Long.parseLong(name.substring(0, name.indexOf('.'))))
                .min()
                .orElse(0);
    }

    private static List<String> segmentNames(Path log) throws IOException {
        String[] names = log.toFile().list();
        if (names == null) {
            throw new IOException(log + " cannot be listed");
        }
        return Stream.of(names).filter(SEGMENT.asMatchPredicate()).toList();
    }

    private static EpochOffset withEpoch(long offset, Path log) throws IOException {
        EpochOffset found = EpochOffset.NONE;
        for (EpochOffset start : epochStarts(log)) {
            if (start.offset() <= offset) {
                found = new EpochOffset(start.epoch(), offset);
            }
        }
        return found;
    }

    private static List<EpochOffset> epochStarts(Path log) throws IOException {
        // After the version and the count, each line has an epoch and its start offset, in ascending order.
        return rows(log.resolve("leader-epoch-checkpoint"), "0", 2, EPOCH_ROW).stream()
                .map(words -> new EpochOffset(Integer.parseInt(words[0]), Long.parseLong(words[1])))
                .toList();
    }

    /**
     * Returns the words of each line after a file's header. Kafka may leave a new file empty. Any other surprise is an
     * error, because skipping what we do not understand would look as if nothing were tiered.
     */
    private static List<String[]> rows(Path file, String version, int headerLines, Pattern row) throws IOException {
        List<String> lines = Files.readAllLines(file);
        List<String> rows = lines.subList(Math.min(headerLines, lines.size()), lines.size());
        if (!lines.isEmpty() && !(lines.get(0).equals(version) && rows.stream().allMatch(row.asMatchPredicate()))) {
            throw new IOException(file + " has an unknown format");
        }
        return rows.stream().map(line -> line.split(" ", -1)).toList();
    }

    /**
     * Counts the logs whose oldest data exists only in the remote tier, as shown by a saved start offset below the
     * first local segment. Unlike {@link #lastRemoteOffset}, this needs no list of the tiered partitions.
     *
     * @throws IOException if one of Kafka's files cannot be read
     */
    public int countTieredLogs() throws IOException {
        int count = 0;
        for (Path directory : all()) {
            Path file = directory.resolve(LOG_STARTS);
            // After the version and the count, each line has a topic, a partition and an offset.
            for (String[] words : Files.exists(file) ? rows(file, "0", 2, LOG_START_ROW) : List.<String[]>of()) {
                if (startsBeforeItsSegments(directory, words)) {
                    count++;
                }
            }
        }
        return count;
    }

    private static boolean startsBeforeItsSegments(Path directory, String[] words) throws IOException {
        Path log = directory.resolve(words[0] + "-" + words[1]);
        return Files.isDirectory(log) && Long.parseLong(words[2]) < firstLocalOffset(log);
    }

    private Set<Path> all() {
        Set<Path> directories = new LinkedHashSet<>(List.of(first.toAbsolutePath()));
        directories.addAll(named());
        return directories;
    }

    private List<Path> named() {
        if (named.isEmpty()) {
            named = ManagementFactory.getPlatformMBeanServer().queryNames(mbeanPattern(), null).stream()
                    .flatMap(name -> Stream.ofNullable(name.getKeyProperty("logDirectory")))
                    .map(tag -> Path.of(tag.startsWith("\"") ? ObjectName.unquote(tag) : tag))
                    .filter(directory -> !isOfAnotherBroker(directory))
                    .sorted()
                    .toList();
        }
        return named;
    }

    private static ObjectName mbeanPattern() {
        try {
            return new ObjectName(MBEANS + ",*");
        } catch (MalformedObjectNameException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Several brokers may share a JVM, as they do in many tests. */
    private boolean isOfAnotherBroker(Path directory) {
        try {
            return Files.readAllLines(directory.resolve(META_PROPERTIES)).stream()
                    .anyMatch(line -> line.matches("(node|broker)\\.id=\\d+") && !line.endsWith("=" + brokerId));
        } catch (IOException offline) {
            // Keep the directory, because a failed disk may come back. Until then, we simply find no partitions on it.
            return false;
        }
    }
}
