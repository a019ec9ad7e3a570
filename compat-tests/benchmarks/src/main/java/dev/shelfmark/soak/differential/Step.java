package dev.shelfmark.soak.differential;

import java.util.function.Consumer;

/**
 * One operation of a topic's history.
 *
 * @param deletesAll whether the operation makes Kafka delete all of the topic's objects
 */
record Step(String description, boolean deletesAll, Consumer<TopicOperations> action) {

    Step(String description, Consumer<TopicOperations> action) {
        this(description, false, action);
    }

    @Override
    public String toString() {
        return description;
    }
}
