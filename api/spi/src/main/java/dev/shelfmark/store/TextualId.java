package dev.shelfmark.store;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/** Kafka's textual form of an id: 16 bytes in URL-safe base64 without padding, 22 characters. */
public final class TextualId {

    private static final int TEXT_LENGTH = 22;

    private TextualId() {}

    /** Returns an id as Kafka's tools print it. */
    public static String of(UUID id) {
        ByteBuffer bytes = ByteBuffer.allocate(2 * Long.BYTES);
        bytes.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.array());
    }

    /**
     * Parses an id.
     *
     * @throws IllegalArgumentException if the text is not 22 characters of URL-safe base64
     */
    public static UUID parse(String text) {
        if (text.length() != TEXT_LENGTH) {
            throw new IllegalArgumentException("'" + text + "' is not an id: Kafka's textual ids have 22 characters");
        }
        ByteBuffer bytes;
        try {
            bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(text));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("'" + text + "' is not an id: it must be URL-safe base64", e);
        }
        return new UUID(bytes.getLong(), bytes.getLong());
    }

    /** Joins ids into one string, sorted and separated by spaces. */
    public static String join(Set<String> ids) {
        return String.join(" ", new TreeSet<>(ids));
    }

    /** Reverses {@link #join}. */
    public static Set<String> split(String text) {
        return text.isEmpty() ? Set.of() : Set.of(text.split(" "));
    }
}
