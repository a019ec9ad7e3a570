package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.text.TextFiles;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the SCRAM users of the new cluster. Kafka's parser runs only when the directories are written, and its errors
 * quote the password, so we check each line first.
 */
final class ScramFile {
    private static final Pattern USER = Pattern.compile("SCRAM-SHA-(?:256|512)=\\[(.*)]");
    private static final Pattern PART = Pattern.compile("([a-z]+)=(?:\"(.*)\"|(.*))");
    private static final String BASE64 = "(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}(?:==)?|[A-Za-z0-9+/]{3}=?)?";
    private static final Set<Set<String>> KEYS = Set.of(
            Set.of("name", "password"), Set.of("name", "password", "salt"), Set.of("name", "saltedpassword", "salt"));

    private ScramFile() {}

    /** Returns the lines that are not blank, each a value for {@code kafka-storage.sh format --add-scram}. */
    static List<String> read(Path file) {
        List<String> lines;
        try {
            lines = TextFiles.lines(file);
        } catch (IOException e) {
            throw CommandException.usage("--scram-file: cannot read " + file + ": " + FileErrors.reason(e), e);
        }
        List<String> users = new ArrayList<>();
        for (int index = 0; index < lines.size(); index++) {
            String line = lines.get(index).trim();
            if (line.isEmpty()) {
                continue;
            }
            if (!isUser(line)) {
                throw CommandException.usage("--scram-file: line " + (index + 1) + " of " + file
                        + " must look like SCRAM-SHA-256=[name=alice,password=secret], without a comma in a value, and"
                        + " with iterations from 4096 to 16384");
            }
            users.add(line);
        }
        return users;
    }

    static boolean isUser(String line) {
        Matcher user = USER.matcher(line);
        if (!user.matches()) {
            return false;
        }
        Map<String, String> values = new HashMap<>();
        for (String each : user.group(1).split(",", -1)) {
            Matcher part = PART.matcher(each);
            if (!part.matches() || values.put(part.group(1), part.group(part.group(2) != null ? 2 : 3)) != null) {
                return false;
            }
        }
        String iterations = values.remove("iterations");
        return (iterations == null || isIterations(iterations))
                && !values.containsValue("")
                && KEYS.contains(values.keySet())
                && values.getOrDefault("salt", "").matches(BASE64)
                && values.getOrDefault("saltedpassword", "").matches(BASE64);
    }

    private static boolean isIterations(String value) {
        return value.matches("\\d{4,5}") && Integer.parseInt(value) >= 4_096 && Integer.parseInt(value) <= 16_384;
    }
}
