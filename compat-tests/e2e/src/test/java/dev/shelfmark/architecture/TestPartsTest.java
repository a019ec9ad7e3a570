package dev.shelfmark.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Checkout;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.xml.xpath.XPathExpressionException;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.xml.sax.InputSource;

/** No test falls between the parts that CONTRIBUTING.md describes, whether by its tags, its name or its module. */
final class TestPartsTest {

    private static final Path ROOT = Checkout.root();
    private static final String NO_PROFILE = "short-tests";
    private static final List<String> OF_EVERY_CHANGE = List.of(NO_PROFILE, "integration-tests", "dynamodb-tests");
    private static final List<String> LONG = List.of("long-plugin", "long-commands", "long-kafka");
    private static final List<String> PARTS =
            Stream.concat(OF_EVERY_CHANGE.stream(), LONG.stream()).toList();

    private static final Pattern TEST_METHOD =
            Pattern.compile("(?m)^\\s+@(Test|ParameterizedTest|RepeatedTest|TestFactory)\\b");
    private static final Pattern ABSTRACT_TYPE = Pattern.compile("(?m)^(public )?(abstract class|interface) ");
    private static final Pattern TAG = Pattern.compile("(?m)^\\s*@Tag\\((.*)\\)");

    @ParameterizedTest
    @CsvSource({
        "'', short-tests",
        "integration, integration-tests",
        "dynamodb, dynamodb-tests",
        "integration dynamodb, dynamodb-tests",
        "long-plugin, long-plugin",
        "long-commands, long-commands",
        "long-kafka, long-kafka",
        "integration long-commands, long-commands",
        "integration dynamodb long-plugin, long-plugin"
    })
    void aTestRunsInExactlyOnePartAndInTheFullBuild(String tags, String part) {
        Set<String> ofTheTest = words(tags);

        assertThat(PARTS).filteredOn(profile -> runs(profile, ofTheTest)).containsExactly(part);
        assertThat(runs("full", ofTheTest)).isTrue();
    }

    @Test
    void ciAndTheWorkflowRunEveryPart() {
        assertThat(words(found(read(".ci/run"), "parts=\\((.+)\\)"))).containsAll(OF_EVERY_CHANGE);
        assertThat(words(found(read(".github/workflows/tests.yml"), "part: \\[(.*)]")))
                .containsAll(PARTS);
    }

    @Test
    void noTagIsMisspelt() throws IOException {
        assertThat(testSources())
                .flatMap(file -> TAG.matcher(read(file))
                        .results()
                        .map(tag -> tag.group(1))
                        .toList())
                .containsOnly(
                        "\"integration\"", "\"dynamodb\"", "\"long-plugin\"", "\"long-commands\"", "\"long-kafka\"");
    }

    @Test
    void everyClassWithTestsHasANameThatItsModuleRuns() throws IOException {
        assertThat(testSources())
                .filteredOn(file -> TEST_METHOD.matcher(read(file)).find()
                        && !ABSTRACT_TYPE.matcher(read(file)).find())
                .isNotEmpty()
                .allMatch(file -> file.endsWith("Test.java")
                        || (file.endsWith("IT.java")
                                && read(moduleOf(file) + "/pom.xml").contains("**/*IT.java")));
    }

    /** The tests of the images need Podman, so they have a script and a job of their own. */
    @Test
    void thePartsHaveEveryModuleWithTestsButThatOfTheContainers() throws IOException {
        Set<String> built = words(pom("/project/modules")
                + PARTS.stream().map(part -> pom(profile(part) + "/modules")).collect(Collectors.joining()));

        assertThat(testSources().stream()
                        .map(TestPartsTest::moduleOf)
                        .distinct()
                        .filter(module -> !built.contains(module)))
                .containsExactly("compat-tests/containers");
    }

    private static boolean runs(String profile, Set<String> tags) {
        String properties = (profile.equals(NO_PROFILE) ? "/project" : profile(profile)) + "/properties/";
        Set<String> included = words(pom(properties + "tests.included"));
        Set<String> excluded = words(
                pom(properties + "tests.excluded").replace("${tests.long}", pom("/project/properties/tests.long")));
        return (included.isEmpty() || !Collections.disjoint(included, tags)) && Collections.disjoint(excluded, tags);
    }

    private static String profile(String id) {
        return "/project/profiles/profile[id='" + id + "']";
    }

    private static String pom(String path) {
        String withoutNamespace = read("pom.xml").replaceFirst("<project [^>]*>", "<project>");
        try {
            return XPathFactory.newInstance()
                    .newXPath()
                    .evaluate(path, new InputSource(new StringReader(withoutNamespace)));
        } catch (XPathExpressionException e) {
            throw new IllegalStateException("cannot find " + path + " in pom.xml", e);
        }
    }

    /** Returns the paths of all test sources, relative to the root. Skips build directories, in which other tests are at work. */
    private static List<String> testSources() throws IOException {
        List<String> sources = new ArrayList<>();
        Files.walkFileTree(ROOT, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                boolean skipped = directory.endsWith("target") || directory.endsWith(".git");
                return skipped ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                String path = ROOT.relativize(file).toString();
                if (path.contains("/src/test/java/")) {
                    sources.add(path);
                }
                return FileVisitResult.CONTINUE;
            }
        });
        return sources;
    }

    private static String moduleOf(String source) {
        return source.substring(0, source.indexOf("/src/test/"));
    }

    private static String found(String text, String pattern) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .collect(Collectors.joining(" "));
    }

    private static Set<String> words(String text) {
        return Set.copyOf(Stream.of(text.split("[,\\s]+", -1))
                .filter(word -> !word.isEmpty())
                .toList());
    }

    private static String read(String file) {
        try {
            return Files.readString(ROOT.resolve(file));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file, e);
        }
    }
}
