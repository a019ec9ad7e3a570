package dev.shelfmark.store.admin;

import dev.shelfmark.store.TextualId;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Selects topics by name, or by id in Kafka's textual form. In a name, {@code *} stands for any sequence of characters
 * and {@code ?} for a single character. A pattern of 22 characters could be a name or an id, so it is matched against
 * both.
 */
public final class TopicPattern {

    private final String text;
    private final Pattern names;
    private final @Nullable UUID id;

    /** Creates a pattern such as {@code orders}, {@code payments-*} or {@code wEPRCZuuRKq0HZUv81HhLQ}. */
    public TopicPattern(String text) {
        this.text = text;
        this.names =
                Pattern.compile(Pattern.quote(text).replace("*", "\\E.*\\Q").replace("?", "\\E.\\Q"), Pattern.DOTALL);
        this.id = asId(text);
    }

    private static @Nullable UUID asId(String text) {
        try {
            UUID parsed = TextualId.parse(text);
            // Base64 ignores the last four bits, so 16 different strings decode to the same id. We accept only the
            // canonical one.
            return TextualId.of(parsed).equals(text) ? parsed : null;
        } catch (IllegalArgumentException onlyAName) {
            return null;
        }
    }

    /** Returns the text, with its wildcards. */
    public String text() {
        return text;
    }

    /** Returns the id that the text stands for, if it has the form of an id. */
    public Optional<UUID> id() {
        return Optional.ofNullable(id);
    }

    /** Whether the pattern matches the topic's id or its name. */
    public boolean matches(UUID topicId, String topicName) {
        return topicId.equals(id) || names.matcher(topicName).matches();
    }

    @Override
    public String toString() {
        return text;
    }
}
