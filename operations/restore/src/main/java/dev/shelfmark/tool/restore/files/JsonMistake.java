package dev.shelfmark.tool.restore.files;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.core.io.JsonEOFException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Says where a file's JSON is wrong. Jackson's own messages are not used, because they name Java classes, and quote
 * the file, which may be a password that somebody has given by mistake.
 */
final class JsonMistake {
    private JsonMistake() {}

    static String inSyntax(JacksonException failure) {
        return at(failure.getLocation())
                + (failure instanceof JsonEOFException ? "the file ends too early" : "this is not valid JSON");
    }

    /** Explains why {@code reader} has rejected a file whose syntax is right. */
    static String inContent(JacksonException failure, ObjectReader reader, byte[] content) throws IOException {
        Optional<UnrecognizedPropertyException> unknown = unknownKey(reader, content);
        if (unknown.isPresent()) {
            return at(locate(pointer(unknown.get()), reader, content)) + "the key \""
                    + unknown.get().getPropertyName() + "\" is unknown";
        }
        if (failure instanceof JsonMappingException mapping
                && !mapping.getPath().isEmpty()) {
            JsonPointer where = pointer(mapping);
            JsonLocation value = locate(where, reader, content);
            return value == null
                    ? at(failure.getLocation()) + where + " is missing"
                    : at(value) + "the value of " + where + " is not valid";
        }
        return inSyntax(failure);
    }

    /** Reads again, because Jackson reports a misspelt key as a missing one, and only at the end of its object. */
    private static Optional<UnrecognizedPropertyException> unknownKey(ObjectReader reader, byte[] content)
            throws IOException {
        try {
            reader.withoutFeatures(
                            DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES,
                            DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES,
                            DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                    .readValue(content);
            return Optional.empty();
        } catch (JacksonException e) {
            return e instanceof UnrecognizedPropertyException unknown ? Optional.of(unknown) : Optional.empty();
        }
    }

    private static JsonPointer pointer(JsonMappingException failure) {
        JsonPointer pointer = JsonPointer.empty();
        for (JsonMappingException.Reference step : failure.getPath()) {
            pointer = step.getFieldName() == null
                    ? pointer.appendIndex(Math.max(0, step.getIndex()))
                    : pointer.appendProperty(step.getFieldName());
        }
        return pointer;
    }

    private static @Nullable JsonLocation locate(JsonPointer wanted, ObjectReader reader, byte[] content)
            throws IOException {
        try (JsonParser json = reader.createParser(content)) {
            while (json.nextToken() != null) {
                if (json.getParsingContext().pathAsPointer().equals(wanted)) {
                    return json.currentTokenLocation();
                }
            }
            return null;
        }
    }

    private static String at(@Nullable JsonLocation location) {
        return location == null ? "" : "at line " + location.getLineNr() + ", column " + location.getColumnNr() + ", ";
    }
}
