package dev.shelfmark.compat.versions;

import dev.shelfmark.compat.broker.Checkout;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * A row of the table of what we assume about Kafka. That table is the only list, so the script cannot differ from it.
 *
 * @param text completes the sentence "We assume that Kafka ..."
 * @param tests such as {@code ThreadScenarios.namesItsThreads}
 */
record Assumption(String text, List<String> tests) {
    static final String PAGE = "docs/design/kafka-assumptions.md";

    private static final Pattern NAME = Pattern.compile("`([\\w.]+)`");
    private static final List<String> PACKAGES =
            List.of("dev.shelfmark.compat.broker.assumptions", "dev.shelfmark.compat.versions");

    static List<Assumption> ofThePage() throws IOException {
        return Files.readAllLines(Checkout.root().resolve(PAGE)).stream()
                .filter(line -> line.startsWith("|"))
                // The header, the line below it, and the headings within the table.
                .skip(2)
                .filter(row -> !row.startsWith("| **"))
                .map(Assumption::parse)
                .toList();
    }

    static Assumption parse(String row) {
        String[] cells = row.split("\\|", -1);
        String text = cells[1].strip().replaceFirst(" \\(`.*`\\)$", "").replace("`", "");
        return new Assumption(
                text,
                NAME.matcher(cells[cells.length - 2])
                        .results()
                        .flatMap(name -> expand(name.group(1)))
                        .toList());
    }

    /** The name of a class stands for all its tests. An unknown name stays, and so turns out as a test that never ran. */
    private static Stream<String> expand(String name) {
        List<String> tests = name.contains(".") ? List.of() : testsOf(name);
        return tests.isEmpty() ? Stream.of(name) : tests.stream();
    }

    /** Returns the tests that a class with this simple name declares; none if there is no such class. */
    static List<String> testsOf(String simpleName) {
        return PACKAGES.stream()
                .flatMap(place -> ReflectionSupport.tryToLoadClass(place + "." + simpleName).toOptional().stream())
                .flatMap(type -> Stream.of(type.getDeclaredMethods()))
                .filter(method -> AnnotationSupport.isAnnotated(method, Testable.class))
                .map(Assumption::nameOf)
                .sorted()
                .toList();
    }

    static String nameOf(Method test) {
        return test.getDeclaringClass().getSimpleName() + "." + test.getName();
    }
}
