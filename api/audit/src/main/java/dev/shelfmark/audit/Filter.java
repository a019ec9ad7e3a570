package dev.shelfmark.audit;

import dev.shelfmark.store.TextualId;
import java.time.Instant;
import java.util.Collection;
import java.util.EnumSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Selects partitions, and the segments or changes in them. Start with {@link #all}, and add the conditions that must
 * all hold:
 *
 * <pre>{@code
 * Filter.all().topic("payments-*").olderThan(Instant.now().minus(Duration.ofDays(90)))
 * }</pre>
 *
 * <p>A filter is immutable. Each method that takes a value returns a new filter, in which that value replaces any
 * earlier value of the same condition. To read a value back, call the method of the same name without arguments. Times
 * are compared in whole milliseconds.
 */
public final class Filter {

    private static final Filter ALL = new Filter(new Conditions());

    private final Conditions conditions;

    private Filter(Conditions conditions) {
        this.conditions = conditions;
    }

    /** Returns a filter that has no conditions. */
    public static Filter all() {
        return ALL;
    }

    /** Returns a filter that selects only the given partition. */
    public static Filter of(Partition partition) {
        return ALL.cluster(partition.cluster()).topic(partition.topicId()).partition(partition.number());
    }

    private Filter with(Consumer<Conditions> change) {
        Conditions copy = conditions.copy();
        change.accept(copy);
        return new Filter(copy);
    }

    /** Selects the Kafka cluster with this id. If that cluster is not registered, reading fails. */
    public Filter cluster(String id) {
        return with(next -> next.cluster = Optional.of(id));
    }

    /** Returns the id of the selected cluster; empty for all. */
    public Optional<String> cluster() {
        return conditions.cluster;
    }

    /**
     * Selects topics by name or by id. In a name, {@code *} matches any sequence of characters and {@code ?} matches a
     * single character. A name also selects any deleted topics of that name. A name that the catalogue does not know
     * selects nothing, because the topic may simply have no tiered data yet.
     */
    public Filter topic(String nameOrId) {
        return with(next -> next.topic = Optional.of(nameOrId));
    }

    /** Returns the name or id of the selected topics; empty for all. */
    public Optional<String> topic() {
        return conditions.topic;
    }

    /**
     * Selects the partition with this number in each selected topic.
     *
     * @throws IllegalArgumentException if the number is negative
     */
    public Filter partition(int number) {
        return partitions(Set.of(number));
    }

    /**
     * Selects the partitions with these numbers in each selected topic. An empty collection selects all.
     *
     * @throws IllegalArgumentException if a number is negative
     */
    public Filter partitions(Collection<Integer> numbers) {
        if (numbers.stream().anyMatch(number -> number < 0)) {
            throw new IllegalArgumentException("a partition's number cannot be negative: " + numbers);
        }
        return with(next -> next.partitions = Set.copyOf(numbers));
    }

    /** Returns the numbers of the selected partitions; empty for all. */
    public Set<Integer> partitions() {
        return conditions.partitions;
    }

    /** Selects the segments that are in one of these states, or the changes that led to one of them. */
    public Filter states(Segment.State state, Segment.State... more) {
        return states(EnumSet.of(state, more));
    }

    /** Does the same as {@link #states(Segment.State, Segment.State...)}. An empty collection removes the condition. */
    public Filter states(Collection<Segment.State> states) {
        return with(next -> next.states = Set.copyOf(states));
    }

    /** Returns the selected states. If there are none, each method of {@link Catalogue} says which states it includes. */
    public Set<Segment.State> states() {
        return conditions.states;
    }

    /**
     * Selects the segment with this id, or its changes.
     *
     * @throws IllegalArgumentException if the text is not an id in Kafka's 22-character format
     */
    public Filter segment(String id) {
        String canonical = TextualId.of(TextualId.parse(id));
        return with(next -> next.segment = Optional.of(canonical));
    }

    /** Returns the id of the selected segment; empty for all. */
    public Optional<String> segment() {
        return conditions.segment;
    }

    /**
     * Selects the segments in which every record is older than this time, which means that {@link Segment#maxTimestamp}
     * is before it or is unknown. The catalogue knows only the timestamp of each segment's newest record, so a segment
     * that is not selected may still hold older records. An empty result therefore does not prove that the old data is gone.
     */
    public Filter olderThan(Instant time) {
        return with(next -> next.olderThan = Optional.of(time));
    }

    /** Returns the time given to {@link #olderThan(Instant)}, if any. */
    public Optional<Instant> olderThan() {
        return conditions.olderThan;
    }

    /**
     * Selects the segments or changes dated at or after this time, according to {@link Segment#changedAt} or
     * {@link Change#recordedAt}.
     */
    public Filter since(Instant time) {
        return with(next -> next.since = Optional.of(time));
    }

    /** Returns the time given to {@link #since(Instant)}, if any. */
    public Optional<Instant> since() {
        return conditions.since;
    }

    /**
     * Selects the segments or changes dated before this time, according to {@link Segment#changedAt} or
     * {@link Change#recordedAt}. This does not show the catalogue as it was at that time, because
     * segments that have changed or were deleted since then are left out.
     */
    public Filter until(Instant time) {
        return with(next -> next.until = Optional.of(time));
    }

    /** Returns the time given to {@link #until(Instant)}, if any. */
    public Optional<Instant> until() {
        return conditions.until;
    }

    /**
     * Selects the segments that end at or after this offset. The catalogue does not know a partition's log start
     * offset, so it may also have finished segments that consumers can no longer read. To leave these out, ask Kafka
     * for the log start offset, and pass it to {@code Filter.of(partition).fromOffset(offset)}.
     */
    public Filter fromOffset(long offset) {
        return with(next -> next.fromOffset = OptionalLong.of(offset));
    }

    /** Returns the offset given to {@link #fromOffset(long)}, if any. */
    public OptionalLong fromOffset() {
        return conditions.fromOffset;
    }

    /** Lists the conditions, for messages. */
    @Override
    public String toString() {
        StringJoiner text = new StringJoiner(", ", "Filter[", "]");
        cluster().ifPresent(id -> text.add("cluster " + id));
        topic().ifPresent(name -> text.add("topic " + name));
        if (!partitions().isEmpty()) {
            text.add("partitions " + new TreeSet<>(partitions()));
        }
        if (!states().isEmpty()) {
            text.add("states " + new TreeSet<>(states()));
        }
        segment().ifPresent(id -> text.add("segment " + id));
        olderThan().ifPresent(time -> text.add("older than " + time));
        since().ifPresent(time -> text.add("since " + time));
        until().ifPresent(time -> text.add("until " + time));
        fromOffset().ifPresent(offset -> text.add("from offset " + offset));
        return text.toString();
    }

    /** A filter's values. They never change once a filter holds them, so its final field publishes them safely. */
    private static final class Conditions {
        Optional<String> cluster = Optional.empty();
        Optional<String> topic = Optional.empty();
        Set<Integer> partitions = Set.of();
        Set<Segment.State> states = Set.of();
        Optional<String> segment = Optional.empty();
        Optional<Instant> olderThan = Optional.empty();
        Optional<Instant> since = Optional.empty();
        Optional<Instant> until = Optional.empty();
        OptionalLong fromOffset = OptionalLong.empty();

        Conditions copy() {
            Conditions copy = new Conditions();
            copy.cluster = cluster;
            copy.topic = topic;
            copy.partitions = partitions;
            copy.states = states;
            copy.segment = segment;
            copy.olderThan = olderThan;
            copy.since = since;
            copy.until = until;
            copy.fromOffset = fromOffset;
            return copy;
        }
    }
}
