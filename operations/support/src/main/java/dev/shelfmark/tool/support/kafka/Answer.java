package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.tool.support.kafka.Unknown.Cause;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** What Kafka has said about a partition, or why that is {@link Unknown}. To get the value, a caller must provide for both. */
public record Answer<T>(Optional<T> known, Optional<Unknown> unknown) {

    public static <T> Answer<T> of(T value) {
        return new Answer<>(Optional.of(value), Optional.empty());
    }

    /**
     * Returns the values without those of deleted topics, and fails if any other one is unknown.
     *
     * @param action completes "cannot", and is followed by the partition
     */
    public static <P, T> Map<P, T> required(String action, Map<P, Answer<T>> answers) {
        Map<P, T> values = new HashMap<>();
        answers.forEach((partition, answer) -> {
            if (!answer.is(Cause.DELETED)) {
                values.put(partition, answer.orFail(action + " " + partition));
            }
        });
        return values;
    }

    /** Returns only the known values, for a caller that reports the others, or assumes the worst of a missing one. */
    public static <P, T> Map<P, T> onlyKnown(Map<P, Answer<T>> answers) {
        Map<P, T> values = new HashMap<>();
        answers.forEach((partition, answer) -> answer.known.ifPresent(value -> values.put(partition, value)));
        return values;
    }

    public boolean is(Cause cause) {
        return unknown.filter(why -> why.cause() == cause).isPresent();
    }

    /** Returns the value, or throws its {@link Unknown#failure}. */
    public T orFail(String action) {
        return known.orElseThrow(() -> unknown.orElseThrow().failure(action));
    }

    public T orElse(T ifUnknown) {
        return known.orElse(ifUnknown);
    }

    public <U> Answer<U> map(Function<T, U> mapping) {
        return new Answer<>(known.map(mapping), unknown);
    }

    public <U> Answer<U> flatMap(Function<T, Answer<U>> mapping) {
        return known.map(mapping).orElseGet(() -> unknown.orElseThrow().answer());
    }
}
