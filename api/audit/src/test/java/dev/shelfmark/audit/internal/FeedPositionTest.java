package dev.shelfmark.audit.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.audit.Filter;
import dev.shelfmark.store.CommitId;
import dev.shelfmark.store.PartitionKey;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;

/** Properties of the parser, on random positions with a fixed seed. */
final class FeedPositionTest {

    private static final String PREFIX = "shelfmark1.";
    private static final String REFUSAL = "not a complete position";

    private final Random random = new Random(1);

    private String name() {
        List<String> parts = List.of("orders", "*", "-", "Zo\u00eb", "\uD83D\uDCDA", " ", "\0");
        StringBuilder name = new StringBuilder("n");
        random.ints(random.nextInt(4), 0, parts.size()).mapToObj(parts::get).forEach(name::append);
        return name.toString();
    }

    private FeedPosition position() {
        Filter filter = Filter.all()
                .partitions(random.ints(random.nextInt(3), 0, Integer.MAX_VALUE)
                        .boxed()
                        .toList());
        filter = random.nextBoolean() ? filter.cluster(name()) : filter;
        filter = random.nextBoolean() ? filter.topic(name()) : filter;
        Map<PartitionKey, Cursor> cursors = new LinkedHashMap<>();
        for (int left = random.nextInt(5); left > 0; left--) {
            Instant recordedAt = Instant.ofEpochSecond(random.nextInt(), random.nextInt(1_000_000_000));
            cursors.put(
                    new PartitionKey(name(), new UUID(random.nextLong(), random.nextLong()), random.nextInt(1000)),
                    new Cursor(
                            name(),
                            new CommitId(random.nextLong(1, Long.MAX_VALUE), random.nextLong()),
                            random.nextLong(Cursor.UNKNOWN, 1000),
                            new Cursor.Entry(random.nextLong(Long.MAX_VALUE), recordedAt),
                            random.nextLong(Long.MAX_VALUE)));
        }
        return new FeedPosition(filter, random.nextBoolean() ? Set.of(name()) : Set.of(), cursors);
    }

    private static void assertSame(FeedPosition actual, FeedPosition expected) {
        assertThat(actual.filter()).hasToString(expected.filter().toString());
        assertThat(actual.clustersInUse()).isEqualTo(expected.clustersInUse());
        assertThat(actual.cursors()).containsExactlyEntriesOf(expected.cursors());
    }

    @Test
    void aPositionIsReadAsItWasWrittenEvenFromALineOfAFile() {
        for (int i = 0; i < 300; i++) {
            FeedPosition position = position();

            assertThat(position.text()).matches("[\\w.-]+");
            assertSame(FeedPosition.parse(position.text() + (i % 2 == 0 ? "" : "\r\n")), position);
        }
    }

    @Test
    void everyShortenedTextIsRefused() {
        for (int i = 0; i < 5; i++) {
            String text = position().text();
            for (int length = 0; length < text.length(); length++) {
                String shortened = text.substring(0, length);
                assertThatThrownBy(() -> FeedPosition.parse(shortened)).hasMessageContaining(REFUSAL);
            }
        }
    }

    /** Some bytes of gzip's header have no meaning. */
    @Test
    void aChangedCharacterNeverGivesAnotherPosition() {
        for (int i = 0; i < 1000; i++) {
            FeedPosition position = position();
            StringBuilder text = new StringBuilder(position.text());
            text.setCharAt(random.nextInt(text.length()), (char) random.nextInt('!', '~'));
            try {
                assertSame(FeedPosition.parse(text.toString()), position);
            } catch (IllegalArgumentException e) {
                assertThat(e).hasMessageContaining(REFUSAL);
            }
        }
    }

    @Test
    void otherContentsWithARightChecksumGiveAPositionOrTheSameRefusal() throws IOException {
        for (int i = 0; i < 1000; i++) {
            byte[] packed = Base64.getUrlDecoder().decode(position().text().substring(PREFIX.length()));
            byte[] contents = new GZIPInputStream(new ByteArrayInputStream(packed)).readAllBytes();
            contents[random.nextInt(contents.length)] = (byte) random.nextInt();
            try {
                FeedPosition parsed = FeedPosition.parse(textOf(contents));
                assertSame(FeedPosition.parse(parsed.text()), parsed);
            } catch (IllegalArgumentException e) {
                assertThat(e).hasMessageContaining(REFUSAL);
            }
        }
        assertThatThrownBy(() -> FeedPosition.parse(textOf(new byte[1_000_000])))
                .hasMessageContaining(REFUSAL);
    }

    private static String textOf(byte[] contents) throws IOException {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(packed)) {
            out.write(contents);
        }
        return PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(packed.toByteArray());
    }
}
