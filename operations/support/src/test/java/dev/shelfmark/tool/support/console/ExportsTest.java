package dev.shelfmark.tool.support.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.support.console.Column.Form;
import dev.shelfmark.tool.support.console.OutputOption.Format;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** JSON and CSV load into other programs as they are. */
final class ExportsTest {

    private static String print(Format format, List<?> values, Form... forms) {
        OutputOption output = new OutputOption();
        output.format = format;
        StringWriter text = new StringWriter();
        output.print(
                List.of(Column.<Object>of("value", row -> row, forms)),
                List.<Object>copyOf(values),
                new EscapingWriter(new PrintWriter(text)));
        return text.toString();
    }

    @Test
    void aTimeOnAWholeSecondHasTheSameFormAsAnyOther() {
        List<Instant> times = List.of(Instant.ofEpochMilli(1_000), Instant.ofEpochMilli(1_500));
        String[] expected = {"1970-01-01T00:00:01.000Z", "1970-01-01T00:00:01.500Z"};

        assertThat(print(Format.CSV, times)).contains(expected);
        assertThat(print(Format.JSON, times)).contains(expected);
        assertThat(Json.line(Map.of("nested", times))).contains(expected);
    }

    @Test
    void aTimeOnAWholeMinuteKeepsItsZerosAndNoneIsRoundedUp() {
        assertThat(Formats.exact(Instant.EPOCH)).isEqualTo("1970-01-01T00:00:00.000Z");
        assertThat(Formats.exact(Instant.EPOCH.minusNanos(1))).isEqualTo("1969-12-31T23:59:59.999Z");
    }

    @Test
    void timesAreWrittenAsTheJdkWritesThem() {
        DateTimeFormatter jdk = new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);
        long first = Instant.parse("0001-01-01T00:00:00Z").toEpochMilli();
        long end = Instant.parse("9999-12-31T23:59:59.999Z").toEpochMilli();

        new Random(1)
                .longs(2_000, first, end)
                .mapToObj(Instant::ofEpochMilli)
                .forEach(time -> assertThat(Formats.exact(time)).isEqualTo(jdk.format(time)));
    }

    @Test
    void aRepeatedValueIsProtectedLikeTheFirstAndAnAbsentOneStaysEmpty() {
        StringWriter text = new StringWriter();
        CsvRows<String> rows = new CsvRows<>(
                List.of(Column.of("value", row -> row.isEmpty() ? null : row), Column.of("length", String::length)),
                new PrintWriter(text));

        List.of("", "=a,b", "=a,b", "", "c").forEach(rows::add);

        assertThat(text.toString().lines())
                .containsExactly("value,length", ",0", "\"'=a,b\",4", "\"'=a,b\",4", ",0", "c,1");
    }

    @Test
    void aTimestampInMicrosecondsHasTheSameFormAsAnyOther() {
        List<Instant> times =
                List.of(Instant.ofEpochMilli(1_700_000_000_000_000L), Instant.ofEpochMilli(Long.MIN_VALUE));
        String[] expected = {"9999-12-31T23:59:59.999Z", "0001-01-01T00:00:00.000Z"};

        assertThat(print(Format.CSV, times).lines().skip(1)).containsExactly(expected);
        assertThat(print(Format.JSON, times)).contains(expected);
    }

    @Test
    void csvProtectsPeoplesTextButSparesOurOwnValues() {
        assertThat(print(Format.CSV, List.of("+1+2", " =A1", "@sum", "-2+3", "-orders.v1", -5, "a,\"b\""))
                        .lines())
                .containsExactly("value", "'+1+2", "' =A1", "'@sum", "'-2+3", "-orders.v1", "-5", "\"a,\"\"b\"\"\"");
        assertThat(print(Format.CSV, List.of("+/8="), Form.GENERATED).lines()).containsExactly("value", "+/8=");
    }

    @Test
    void anyTextComesBackFromJson() throws IOException {
        Random random = new Random(1);
        List<String> texts = random.ints(300, 0, 12)
                .mapToObj(length -> new String(random.ints(length, 0, 0x2100).toArray(), 0, length))
                .toList();

        assertThat(Json.MAPPER.readTree(print(Format.JSON, texts)).findValuesAsText("value"))
                .isEqualTo(texts);
    }

    @Test
    void jsonHasOneIndentedObjectForEachRow() {
        assertThat(print(Format.JSON, List.of(List.of(1, 2), true))).isEqualTo("""
                [
                  {
                    "value" : [ 1, 2 ]
                  },
                  {
                    "value" : true
                  }
                ]
                """);
    }

    @Test
    void countsAreGroupedAsTheJdkGroupsThem() {
        Random random = new Random(1);
        for (int bits = 0; bits < 64; bits++) {
            long number = random.nextLong() >> bits;
            assertThat(Formats.count(number)).isEqualTo(String.format(Locale.ROOT, "%,d", number));
        }
    }
}
