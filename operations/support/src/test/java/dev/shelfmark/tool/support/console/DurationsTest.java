package dev.shelfmark.tool.support.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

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
}
