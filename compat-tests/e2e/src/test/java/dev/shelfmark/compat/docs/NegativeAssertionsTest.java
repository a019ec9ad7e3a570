package dev.shelfmark.compat.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * An assertion that forbids a phrase passes for ever once the phrase is reworded, and nobody notices. So a test may forbid
 * only a text that its file also uses elsewhere, such as a password that it has set.
 */
final class NegativeAssertionsTest {

    private static final Pattern TOKEN = Pattern.compile(
            String.join(
                    "|",
                    "//[^\\n]*|/\\*.*?\\*/|'(?:\\\\.|[^'])+'",
                    "(?<text>\"{3}.*?\"{3}|\"(?:\\\\.|[^\"\\\\])*+\")",
                    "(?<negation>\\.(?:doesNotContain\\w*|hasMessageNotContaining\\w*)\\()",
                    "[()]"),
            Pattern.DOTALL);

    /** One plain word, or several words. The name of a file, a setting or an option is neither. */
    private static final Pattern WORDS = Pattern.compile("[A-Za-z]+[ .:]?|.*[A-Za-z] [A-Za-z'-].*");

    @Test
    void noTestForbidsThePhrasesOfMessages() {
        assertThat(Pages.sources())
                .isNotEmpty()
                .flatMap(file -> forbiddenPhrases(Pages.read(file)).stream()
                        .map(phrase -> file.getFileName() + ": " + phrase)
                        .toList())
                .as("assert the state, the exit code, a JSON field or the right line instead (CONTRIBUTING.md)")
                .isEmpty();
    }

    @Test
    void aPhraseIsToldFromTestData() {
        assertThat(forbiddenPhrases("""
                        logIn("my secret"); // The cluster is not "closed".
                        assertThat(err).doesNotContain(escape(')'), "my secret", "closed").contains("ready");
                        """)).containsExactly("closed");
    }

    private static List<String> forbiddenPhrases(String source) {
        List<String> forbidden = new ArrayList<>();
        List<String> used = new ArrayList<>();
        int depthInNegation = 0;
        for (Matcher token = TOKEN.matcher(source); token.find(); ) {
            String text = token.group("text");
            if (text != null) {
                (depthInNegation > 0 ? forbidden : used).add(text.substring(1, text.length() - 1));
            } else if (token.group("negation") != null
                    || (depthInNegation > 0 && token.group().equals("("))) {
                depthInNegation++;
            } else if (depthInNegation > 0 && token.group().equals(")")) {
                depthInNegation--;
            }
        }
        return forbidden.stream()
                .filter(WORDS.asMatchPredicate())
                .filter(phrase -> used.stream().noneMatch(text -> text.contains(phrase)))
                .toList();
    }
}
