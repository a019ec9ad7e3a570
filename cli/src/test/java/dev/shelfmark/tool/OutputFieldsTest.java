package dev.shelfmark.tool;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.ClassPath;
import dev.shelfmark.tool.support.console.Column;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** {@code docs/reference/output.md} has a table for each constant list of columns, with the same fields in the same order. */
final class OutputFieldsTest {

    /** The sentence with a row's first fields, and the first cell of each line of the table. */
    private static final Pattern FIELDS = Pattern.compile("(?m)A row begins with [^.]*|^\\|[^|]*");

    private static final Pattern NAME = Pattern.compile("`(\\w+)`");

    @Test
    void everyFieldOfEveryCommandIsDocumented() throws Exception {
        List<List<String>> documented = Stream.of(
                        Files.readString(Path.of("../docs/reference/output.md")).split("\n## ", -1))
                // A section about a command has its name in the heading.
                .filter(section -> section.startsWith("`"))
                .map(section -> FIELDS.matcher(section)
                        .results()
                        .flatMap(fields -> NAME.matcher(fields.group()).results())
                        .map(name -> name.group(1))
                        .toList())
                .toList();

        assertThat(documented).containsExactlyInAnyOrderElementsOf(tablesOfTheCommand());
    }

    private static List<List<String>> tablesOfTheCommand() throws Exception {
        List<List<String>> tables = new ArrayList<>();
        for (ClassPath.ClassInfo type :
                ClassPath.from(Shelfmark.class.getClassLoader()).getTopLevelClassesRecursive("dev.shelfmark.tool")) {
            if (type.url().getPath().matches(".*(/test-classes/|-tests[.]jar).*")) {
                continue;
            }
            for (Field field : type.load().getDeclaredFields()) {
                if (isListOfColumns(field)) {
                    field.setAccessible(true);
                    tables.add(((List<?>) field.get(null))
                            .stream().map(column -> ((Column<?>) column).name()).toList());
                }
            }
        }
        return tables;
    }

    private static boolean isListOfColumns(Field field) {
        return Modifier.isStatic(field.getModifiers())
                && field.getGenericType().getTypeName().startsWith("java.util.List<" + Column.class.getName() + "<");
    }
}
