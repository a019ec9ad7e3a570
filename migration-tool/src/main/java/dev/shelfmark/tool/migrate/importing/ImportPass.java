package dev.shelfmark.tool.migrate.importing;

import dev.shelfmark.tool.cli.console.ProgressListener;
import dev.shelfmark.tool.kafka.BoundedRead;
import dev.shelfmark.tool.kafka.EventDecoder;
import dev.shelfmark.tool.kafka.MetadataReader;
import dev.shelfmark.tool.kafka.MetadataTopic.Offsets;
import dev.shelfmark.tool.kafka.TopicEvent;
import dev.shelfmark.tool.migrate.importing.TopicImport.Limits;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Reads the metadata partitions to their captured ends, one after the other, in windows. Each window is read while the
 * previous one is loaded, so at most two are in memory. Can be used once.
 */
final class ImportPass {

    private final MetadataReader reader;
    private final WindowLoader windows;
    private final BackgroundLoad load;
    private final ProgressListener listener;
    private final Runnable proceed;
    private final Limits limits;
    private final EventDecoder decoder;
    private List<TopicEvent> window = new ArrayList<>();
    private long windowBegins;
    private long recordsInFlight;

    ImportPass(
            MetadataReader reader,
            EventDecoder decoder,
            WindowLoader windows,
            BackgroundLoad load,
            ProgressListener listener,
            Runnable proceed,
            Limits limits) {
        this.reader = reader;
        this.decoder = decoder;
        this.windows = windows;
        this.load = load;
        this.listener = listener;
        this.proceed = proceed;
        this.limits = limits;
    }

    /**
     * Returns or throws only when no load is in flight. The failure of a load takes precedence over a failure to read
     * what follows it.
     */
    void run(List<Offsets> partitions, Map<Integer, Long> from) {
        try {
            partitions.forEach(offsets -> read(offsets, from.getOrDefault(offsets.partition(), offsets.start())));
        } catch (RuntimeException later) {
            try {
                settle();
            } catch (RuntimeException earlier) {
                earlier.addSuppressed(later);
                throw earlier;
            }
            throw later;
        }
        settle();
    }

    private void read(Offsets offsets, long position) {
        if (position >= offsets.end()) {
            return;
        }
        window = new ArrayList<>();
        windowBegins = position;
        new BoundedRead(reader, limits.stall()).read(offsets.partition(), position, offsets.end(), (records, now) -> {
            proceed.run();
            window.addAll(decoder.decode(records));
            if (now >= offsets.end() || window.size() >= limits.recordsPerWindow()) {
                settle();
                begin(offsets.partition(), now);
            } else if (load.ended()) {
                settle();
            }
            return true;
        });
    }

    private void begin(int partition, long now) {
        List<TopicEvent> events = window;
        load.begin(() -> windows.load(partition, events, now));
        recordsInFlight = now - windowBegins;
        window = new ArrayList<>();
        windowBegins = now;
    }

    /** Waits for the load in flight, if any, and fails unless it succeeded. */
    private void settle() {
        long records = recordsInFlight;
        recordsInFlight = 0;
        TopicImport.require(load.settle());
        listener.read(records);
    }
}
