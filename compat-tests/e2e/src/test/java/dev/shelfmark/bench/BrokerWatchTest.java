package dev.shelfmark.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

final class BrokerWatchTest {

    private final AtomicBoolean alive = new AtomicBoolean(true);

    @Test
    void aDeadBrokerEndsEvenAStepThatIgnoresInterrupts() {
        CompletableFuture<String> answer =
                new CompletableFuture<String>().completeOnTimeout("late", 1, TimeUnit.MINUTES);

        assertThatThrownBy(() -> BrokerWatch.get(alive::get, () -> "out of heap", () -> {
                    alive.set(false);
                    return answer.join();
                }))
                .hasMessage("out of heap");
        assertThat(answer.complete("unused")).as("the step was still waiting").isTrue();
    }

    @Test
    void withALivingBrokerTheStepsResultOrFailureIsPassedOn() {
        assertThat(BrokerWatch.get(alive::get, () -> "dead", () -> 7)).isEqualTo(7);
        assertThatThrownBy(() -> BrokerWatch.get(alive::get, () -> "dead", () -> Integer.parseInt("x")))
                .hasCauseInstanceOf(NumberFormatException.class);
    }
}
