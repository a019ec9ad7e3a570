package dev.shelfmark.tool.support.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.TypeConversionException;

final class DurationsTest {

    private static final Instant NOW = Instant.parse("2026-12-23T06:30:00Z");

    @Test
    void timesAreParsedAsTypedAndAsPrinted() {
        Instant expected = Instant.parse("2026-12-23T04:30:00Z");
        for (String text : List.of(
                "2026-12-23 04:30:00",
                "2026-12-23 4:30",
                "2026-12-23T04:30:00.000Z",
                "2026-12-23T05:30+01:00",
                "2026-12-23 05:30 Europe/Berlin",
                Formats.time(expected),
                "2h",
                "2h ago",
                "120 minutes ago")) {
            assertThat(Durations.moment(text, NOW)).as(text).isEqualTo(expected);
        }
        assertThat(Durations.moment("2026-12-22", NOW))
                .isEqualTo("2026-12-22T00:00:00Z")
                .isEqualTo(Durations.moment("yesterday", NOW));
    }

    @Test
    void aCapitalMIsRefusedWithTheSpellingsForMinutesAndDays() {
        for (String text : List.of("6M", "6 M")) {
            assertThatThrownBy(() -> Durations.age(text)).hasMessageContainingAll(text, "6m for minutes", "180d");
            assertThatThrownBy(() -> Durations.moment(text + " ago", NOW))
                    .hasMessageContainingAll(text, "6m for minutes", "180d");
        }
        for (String text : List.of("6m", "PT6M", "6 MIN", "360S")) {
            assertThat(Durations.age(text)).as(text).hasMinutes(6);
        }
        assertThat(Durations.age("180d")).hasDays(180);
    }

    @Test
    void ambiguousOrImpossibleValuesAreRefused() {
        for (String text : List.of("2026-02-30", "01/02/2026", "2 months ago", "2026-12-23 04:30 pm", "7")) {
            assertThatThrownBy(() -> Durations.moment(text, NOW)).hasMessageContaining("'" + text + "' is not a time");
        }
    }

    @Test
    void whatWePrintIsParsedAsTheSameTimeOrDuration() {
        Random random = new Random(1);
        for (int i = 0; i < 500; i++) {
            Instant time = Instant.ofEpochSecond(random.nextLong(253_402_300_799L));
            ZoneOffset zone = ZoneOffset.ofTotalSeconds(900 * random.nextInt(-48, 49));
            assertThat(Durations.moment(Formats.time(time), NOW)).isEqualTo(time);
            assertThat(Durations.moment(Formats.exact(time.plusMillis(i)), NOW)).isEqualTo(time.plusMillis(i));
            assertThat(Durations.moment(time.minusSeconds(86_400).atOffset(zone).toString(), NOW))
                    .isEqualTo(time.minusSeconds(86_400));

            Duration age =
                    Duration.ofMillis(random.nextLong(Duration.ofDays(36_500).toMillis()));
            assertThat(Durations.age(age.toMillis() + "ms"))
                    .isEqualTo(Durations.age(age.toString()))
                    .isEqualTo(age);
        }
    }

    @Test
    void aDamagedValueIsEitherInRangeOrRefusedByName() {
        Random random = new Random(1);
        List<String> samples =
                List.of("2026-12-23T05:30:10.5+01:00", "2026-12-23 4:30 UTC", "36500d ago", "PT6H", "9w");
        String typos = "0123456789-+:. TZMPdw/";
        for (int i = 0; i < 5_000; i++) {
            StringBuilder text = new StringBuilder(samples.get(i % samples.size()));
            for (int edits = random.nextInt(4); edits > 0; edits--) {
                int at = random.nextInt(text.length());
                text.replace(at, at + random.nextInt(2), String.valueOf(typos.charAt(random.nextInt(typos.length()))));
            }
            try {
                assertThat(Durations.moment(text.toString(), NOW))
                        .isBetween(NOW.minus(Duration.ofDays(36_500)), Instant.parse("9999-12-31T23:59:59Z"));
            } catch (TypeConversionException refusal) {
                assertThat(refusal).hasMessageContaining(text.toString().replaceFirst(" ago$", ""));
            }
        }
    }
}
