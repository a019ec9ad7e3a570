package dev.shelfmark.tool.storage.reader;

import dev.shelfmark.kafka.KafkaMapping;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager.IndexType;

/** A storage plugin that reads the files of {@link TieredPartition}, and fails as a test tells it to. */
public final class DirectoryPlugin implements RemoteStorageManager {

    /** What tests see of the plugins of each directory. A command creates its plugin itself. */
    private static final Map<String, Control> CONTROLS = new ConcurrentHashMap<>();

    /** Replaces what a fetch returns. */
    public interface Fault {
        InputStream apply(String fetch, InputStream content) throws Exception;
    }

    /** The faults and the calls of one directory's plugins. */
    public static final class Control {
        /** Each fetch, as {@code 100.log@0} or {@code 100.OFFSET}, where 100 is the segment's start offset. */
        public final List<String> fetches = new CopyOnWriteArrayList<>();

        volatile Map<String, ?> settings = Map.of();
        public volatile Fault fault = (fetch, content) -> content;
    }

    private Path directory = Path.of("");
    private Control control = new Control();

    /** Returns the faults and the calls of the plugins of a directory. */
    public static Control control(Path directory) {
        return CONTROLS.computeIfAbsent(directory.toString(), unused -> new Control());
    }

    @Override
    public void configure(Map<String, ?> settings) {
        if (settings.containsKey("aws.secret.access.key")) {
            throw new IllegalArgumentException("cannot log in with " + settings.get("aws.secret.access.key"));
        }
        directory = Path.of(String.valueOf(settings.get("directory")));
        control = control(directory);
        control.settings = settings;
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int position) throws RemoteStorageException {
        return fetch(segment, "log", position, "@" + position);
    }

    @Override
    public InputStream fetchIndex(RemoteLogSegmentMetadata segment, IndexType type) throws RemoteStorageException {
        return fetch(segment, type.name(), 0, "");
    }

    private InputStream fetch(RemoteLogSegmentMetadata segment, String file, int position, String detail)
            throws RemoteStorageException {
        String fetch = segment.startOffset() + "." + file + detail;
        control.fetches.add(fetch);
        Path path =
                directory.resolve(KafkaMapping.uuid(segment.remoteLogSegmentId().id()) + "." + file);
        try {
            if (position > 0 && position >= Files.size(path)) {
                throw new IOException("416: the range is not satisfiable");
            }
            InputStream content = Files.newInputStream(path);
            content.skipNBytes(position);
            return control.fault.apply(fetch, content);
        } catch (NoSuchFileException e) {
            throw new RemoteResourceNotFoundException(e);
        } catch (Exception e) {
            throw new RemoteStorageException(e);
        }
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start, int end) {
        throw new UnsupportedOperationException("commands read to the end");
    }

    @Override
    public Optional<RemoteLogSegmentMetadata.CustomMetadata> copyLogSegmentData(
            RemoteLogSegmentMetadata segment, LogSegmentData data) {
        throw new UnsupportedOperationException("commands do not upload");
    }

    @Override
    public void deleteLogSegmentData(RemoteLogSegmentMetadata segment) {
        throw new UnsupportedOperationException("commands do not delete through the plugin");
    }

    @Override
    public void close() {}
}
