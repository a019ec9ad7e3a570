package dev.shelfmark.tool.cli.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DurationsTest {

    private final Durations.MomentConverter moments =
            new Durations.MomentConverter(Clock.fixed(Instant.parse("2026-12-23T06:30:00Z"), ZoneOffset.UTC));

    @Test
    void momentsAreTakenAsPeopleAndTablesWriteThem() {
        Instant expected = Instant.parse("2026-12-23T04:30:00Z");
        for (String text : List.of(
                "2026-12-23 04:30:00",
                "2026-12-23 4:30",
                "2026-12-23T04:30:00.000Z",
                "2026-12-23T05:30+01:00",
                "2026-12-23 05:30 Europe/Berlin",
                Human.time(expected),
                "2h",
                "2h ago",
                "120 minutes ago")) {
            assertThat(moments.convert(text)).as(text).isEqualTo(expected);
        }
        assertThat(moments.convert("2026-12-22"))
                .isEqualTo("2026-12-22T00:00:00Z")
                .isEqualTo(moments.convert("yesterday"));
    }

    @Test
    void whatIsAmbiguousOrImpossibleIsRefused() {
        for (String text : List.of("2026-02-30", "01/02/2026", "2 months ago", "2026-12-23 04:30 pm", "7")) {
            assertThatThrownBy(() -> moments.convert(text)).hasMessageContaining("'" + text + "' is not a moment");
        }
    }
}
