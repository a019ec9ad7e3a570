package dev.shelfmark.plugin.failover;

import dev.shelfmark.plugin.broker.EpochOffset;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * A journal entry, encoded as a line of text. We also keep entries in this form in memory, because it needs half as
 * much heap as objects would.
 *
 * <pre>
 * checksum kind      topic-id partition time-ms  min-version offsets raised-at (words of its kind)
 * 5e1f03aa UPLOADS   2Yx1o4nJ 7         17983…   0           4:199   17983…  4:99 segment segment …
 * 0c77b2d1 DELETIONS 2Yx1o4nJ 7         17983…   0           -       0       generation first-offset id:state …
 * 91d4e6b0 WATERMARK 2Yx1o4nJ 7         17983…   0           4:199   17983…  highest-recorded
 * </pre>
 *
 * <p>A segment is written as its values, separated by commas. Each line has its own checksum, so damage to one line
 * does not affect the others.
 *
 * @param timeMs when the entry was made, in milliseconds since 1970
 */
record JournalLine(Kind kind, long timeMs, String text) {

    private static final int CHECKSUM_LENGTH = 8;

    /** The number of words at the start of a line that all kinds have in common. */
    private static final int COMMON_WORDS = 8;

    private static final String ABSENT = "-";

    /** The kinds of {@link JournalEntry}. The names appear in the file, so they must not change. */
    enum Kind {
        UPLOADS,
        DELETIONS,
        WATERMARK,
        STOPPED
    }

    static JournalLine of(PartitionKey key, long timeMs, JournalEntry entry) {
        List<Object> words = new ArrayList<>();
        Kind kind = entry instanceof JournalEntry.Stopped ? Kind.STOPPED : Kind.WATERMARK;
        if (entry instanceof JournalEntry.Uploads uploads) {
            kind = Kind.UPLOADS;
            words.add(encode(uploads.from()));
            uploads.segments().forEach(segment -> words.add(encode(segment)));
        } else if (entry instanceof JournalEntry.Deletions deletions) {
            kind = Kind.DELETIONS;
            words.addAll(List.of(deletions.generation(), deletions.firstOffset()));
            deletions.states().forEach((id, state) -> words.add(TextualId.of(id) + ":" + state.code()));
        } else if (entry instanceof JournalEntry.WatermarkOnly only) {
            only.highestRecorded().ifPresent(highest -> words.add(encode(Map.of(highest.epoch(), highest.offset()))));
        }
        Watermark watermark = entry.watermark();
        words.addAll(
                0,
                List.of(
                        kind,
                        TextualId.of(key.topicId()),
                        key.partition(),
                        timeMs,
                        watermark.minVersion(),
                        encode(watermark.offsets()),
                        watermark.raisedAtSeconds()));
        String content = join(" ", words);
        return new JournalLine(kind, timeMs, checksum(content) + " " + content);
    }

    /** Parses a line of the file. Returns empty if the line is torn or damaged. */
    static Optional<JournalLine> parse(String text) {
        if (text.length() <= CHECKSUM_LENGTH || !text.startsWith(checksum(text.substring(CHECKSUM_LENGTH + 1)) + " ")) {
            return Optional.empty();
        }
        String[] words = commonWords(text);
        return Optional.of(new JournalLine(Kind.valueOf(words[1]), Long.parseLong(words[4]), text));
    }

    private static String checksum(String content) {
        CRC32C checksum = new CRC32C();
        checksum.update(content.getBytes(StandardCharsets.UTF_8));
        return HexFormat.of().toHexDigits((int) checksum.getValue());
    }

    private static String[] commonWords(String text) {
        return text.split(" ", COMMON_WORDS + 1);
    }

    /** Returns how many bytes the line takes in the file. */
    int size() {
        return text.length() + 1;
    }

    PartitionKey key(String clusterId) {
        String[] words = commonWords(text);
        return new PartitionKey(clusterId, TextualId.parse(words[2]), Integer.parseInt(words[3]));
    }

    Watermark watermark() {
        String[] words = commonWords(text);
        return new Watermark(Long.parseLong(words[5]), decodeOffsets(words[6]), Long.parseLong(words[7]));
    }

    private List<String> wordsOfKind() {
        return Stream.of(text.split(" ", -1)).skip(COMMON_WORDS).toList();
    }

    /** Same as {@link JournalEntry.WatermarkOnly#highestRecorded}, and empty for the other kinds. */
    Optional<EpochOffset> highestRecorded() {
        return kind == Kind.WATERMARK
                ? wordsOfKind().stream().findFirst().map(word -> Watermark.latestOf(decodeOffsets(word)))
                : Optional.empty();
    }

    JournalEntry.Uploads uploads() {
        List<String> words = wordsOfKind();
        List<SegmentRecord> segments =
                words.stream().skip(1).map(JournalLine::decodeSegment).toList();
        return new JournalEntry.Uploads(watermark(), decodeOffsets(words.get(0)), segments);
    }

    JournalEntry.Deletions deletions() {
        List<String> words = wordsOfKind();
        Map<UUID, SegmentState> states = new LinkedHashMap<>();
        for (String word : words.subList(2, words.size())) {
            String[] idAndState = word.split(":", -1);
            states.put(TextualId.parse(idAndState[0]), SegmentState.ofCode(Integer.parseInt(idAndState[1])));
        }
        return new JournalEntry.Deletions(
                watermark(), Long.parseLong(words.get(0)), Long.parseLong(words.get(1)), states);
    }

    private static String encode(SegmentRecord segment) {
        CustomMetadata custom = segment.customMetadata();
        return join(
                ",",
                List.of(
                        TextualId.of(segment.segmentId()),
                        segment.startOffset(),
                        segment.endOffset(),
                        encode(segment.leaderEpochs().toMap()),
                        segment.maxTimestampMs(),
                        segment.sizeInBytes(),
                        segment.txnIndexEmpty(),
                        segment.brokerId(),
                        segment.eventTimestampMs(),
                        custom == null ? ABSENT : Base64.getEncoder().encodeToString(custom.bytes())));
    }

    private static SegmentRecord decodeSegment(String word) {
        String[] values = word.split(",", -1);
        return SegmentRecord.builder(
                        TextualId.parse(values[0]),
                        Long.parseLong(values[1]),
                        Long.parseLong(values[2]),
                        LeaderEpochs.of(decodeOffsets(values[3])))
                .state(SegmentState.COPY_SEGMENT_FINISHED)
                .maxTimestampMs(Long.parseLong(values[4]))
                .sizeInBytes(Integer.parseInt(values[5]))
                .txnIndexEmpty(Boolean.parseBoolean(values[6]))
                .brokerId(Integer.parseInt(values[7]))
                .eventTimestampMs(Long.parseLong(values[8]))
                .customMetadata(
                        values[9].equals(ABSENT)
                                ? null
                                : CustomMetadata.of(Base64.getDecoder().decode(values[9])))
                .build();
    }

    private static String encode(Map<Integer, Long> offsetsByEpoch) {
        StringJoiner pairs = new StringJoiner("/").setEmptyValue(ABSENT);
        offsetsByEpoch.forEach((epoch, offset) -> pairs.add(epoch + ":" + offset));
        return pairs.toString();
    }

    private static NavigableMap<Integer, Long> decodeOffsets(String word) {
        NavigableMap<Integer, Long> offsetsByEpoch = new TreeMap<>();
        if (!word.equals(ABSENT)) {
            for (String pair : word.split("/", -1)) {
                String[] epochAndOffset = pair.split(":", -1);
                offsetsByEpoch.put(Integer.parseInt(epochAndOffset[0]), Long.parseLong(epochAndOffset[1]));
            }
        }
        return offsetsByEpoch;
    }

    private static String join(String separator, List<?> values) {
        return values.stream().map(String::valueOf).collect(Collectors.joining(separator));
    }
}
