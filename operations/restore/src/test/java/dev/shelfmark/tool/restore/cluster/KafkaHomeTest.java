package dev.shelfmark.tool.restore.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KafkaHomeTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "Caused by: java.lang.NoClassDefFoundError: a/B | ' (java.lang.NoClassDefFoundError: a/B)'",
                "Exception in thread \"main\" java.lang.OutOfMemoryError: heap | ' (java.lang.OutOfMemoryError: heap)'",
                "Exception in thread \"main\" a.BadKeyException: hunter2 | ' (a.BadKeyException)'",
                "Exception in thread \"main\" java.lang.AssertionError: hunter2 | ' (java.lang.AssertionError)'",
                "Picked up JAVA_TOOL_OPTIONS: -Dpassword=hunter2 | ''"
            })
    void aCrashIsNamedWithoutAnythingThatAPluginHasWritten(String line, String named) {
        assertThat(KafkaHome.crashIn(Stream.of("INFO key = hunter2", line, "\tat a.B.c(B.java:1)")))
                .isEqualTo(named);
    }
}
