package dev.shelfmark.compat.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Words that the glossary has replaced do not come back. A page or comment that needs one can quote it as code. */
final class ProseTest {

    /** Maps each replaced word to its replacement. */
    private static final List<Replaced> REPLACED = List.of(
            new Replaced("the truth", "source of truth"),
            new Replaced(
                    "throw(?:s|n|ing)? the switch|at the switch|of the switch|after the switch", "cut over, cutover"),
            new Replaced("(?:the|a|no|its) way back", "roll back"),
            new Replaced("no more is|it no more", "is no longer"),
            new Replaced("shelf", "catalogue, cache"),
            new Replaced("zombie", "stale leader"),
            new Replaced("can't be (?:had|begun)", "is not available, cannot start"),
            new Replaced("in vain", "without result"),
            new Replaced("is well\\?", "is healthy"),
            new Replaced("for ever", "never freed, forever"),
            new Replaced("brings? (?:the |its )?history in", "import"),
            new Replaced("(?:a|one|each|last|shared) look at", "poll, read"),
            new Replaced("looks at most", "polls"),
            new Replaced("is told so|are told so|was told so", "gets an error"),
            new Replaced("nothing contradicts", "is consistent"));

    /** Former command names, which may not even appear as code. */
    private static final Pattern RENAMED =
            Pattern.compile("shelfmark (?:ready|bridged|import|verify|cutover|export)\\b");

    /** Generated pages. Their text is checked in the source code. */
    private static final Set<String> GENERATED = Set.of("command.md", "configuration.md");

    /** Matches the comments and strings of a Java file. */
    private static final Pattern TEXTS_OF_JAVA =
            Pattern.compile("(?s)/\\*.*?\\*/|//[^\n]*|\"\"\".*?\"\"\"|\"(?:\\\\.|[^\"\\\\\n])*\"");

    private static final Pattern CODE_IN_JAVADOC = Pattern.compile("\\{@\\w+[^}]*}|<code>.*?</code>|'[^'\n]*'");

    private static final Pattern CODE = Pattern.compile("`[^`\\n]*`");

    private record Replaced(Pattern words, String instead) {
        Replaced(String words, String instead) {
            this(
                    Pattern.compile("\\b(?:" + words.replace(" ", "\\s+") + ")(?![\\w-])", Pattern.CASE_INSENSITIVE),
                    instead);
        }
    }

    @Test
    void noPageUsesReplacedWords() {
        List<String> found = pages().flatMap(page -> in(page).stream()).toList();
        assertThat(found).isEmpty();
    }

    @Test
    void noPageUsesRenamedCommands() {
        List<String> found = pages().flatMap(page -> matches(page, Pages.prose(page), RENAMED, "the new name").stream())
                .toList();
        assertThat(found).isEmpty();
    }

    @Test
    void noJavaFileUsesReplacedWords() {
        List<String> found = Pages.sources().stream()
                .filter(source -> !source.endsWith("ProseTest.java"))
                .flatMap(source -> {
                    String prose = texts(Pages.read(source));
                    return Stream.concat(
                            matches(source, prose, RENAMED, "the new name").stream(), replacedIn(source, prose));
                })
                .toList();
        assertThat(found).isEmpty();
    }

    @Test
    void aReplacedWordIsFoundInCommentsAndTexts() {
        String source = """
                /** One look
                 * at the store is the truth. */
                String text = "can't be had"; // in vain
                int truth = inVain;
                """;
        assertThat(replacedIn(Pages.ROOT.resolve("Some.java"), texts(source)))
                .hasSize(4)
                .anyMatch(hit -> hit.startsWith("Some.java:3: 'in vain'"));
    }

    /** Blanks everything but comments and strings, and keeps the line numbers. */
    private static String texts(String source) {
        StringBuilder texts = new StringBuilder();
        Matcher text = TEXTS_OF_JAVA.matcher(source);
        int end = 0;
        while (text.find()) {
            texts.append(source.substring(end, text.start()).replaceAll("[^\n]", ""))
                    .append(' ')
                    .append(CODE_IN_JAVADOC.matcher(text.group()).replaceAll("").replaceAll("(?m)^\\s*(?:\\*|//)", ""));
            end = text.end();
        }
        return texts.toString();
    }

    private static Stream<Path> pages() {
        return Pages.all().stream()
                .filter(page -> !GENERATED.contains(page.getFileName().toString()));
    }

    private static List<String> in(Path page) {
        return replacedIn(page, CODE.matcher(Pages.prose(page)).replaceAll("``"))
                .collect(Collectors.toList());
    }

    private static Stream<String> replacedIn(Path page, String prose) {
        return REPLACED.stream()
                .flatMap(replaced -> matches(page, prose, replaced.words(), replaced.instead()).stream());
    }

    private static List<String> matches(Path page, String prose, Pattern words, String instead) {
        List<String> found = new ArrayList<>();
        Matcher matcher = words.matcher(prose);
        while (matcher.find()) {
            long line = 1
                    + prose.substring(0, matcher.start())
                            .chars()
                            .filter(c -> c == '\n')
                            .count();
            found.add(Pages.ROOT.relativize(page) + ":" + line + ": '" + matcher.group() + "': write " + instead);
        }
        return found;
    }
}
