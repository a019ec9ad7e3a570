package dev.shelfmark.simulation;

import java.util.Optional;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;

/** Kafka's threads, which the plugin tells apart by their names. The simulation's only thread takes each name in turn. */
enum KafkaThread {
    COPY("kafka-rlm-copy-thread-pool-0"),
    FOLLOWER("kafka-rlm-follower-thread-pool-0"),
    RETENTION("kafka-rlm-expiration-thread-pool-0"),
    METADATA("kafka-1-metadata-loader-event-handler"),
    READER("remote-log-reader-0"),
    FETCHER("ReplicaFetcherThread-0-1");

    private final String threadName;

    KafkaThread(String threadName) {
        this.threadName = threadName;
    }

    /** One of Kafka's tasks. */
    interface Task {
        void run() throws RemoteStorageException;
    }

    void enter() {
        if (!Thread.currentThread().getName().equals(threadName)) {
            Thread.currentThread().setName(threadName);
        }
    }

    /** Runs a task under this thread's name. Returns why the plugin refused it, or empty if it answered. */
    Optional<String> refusalOf(Task task) {
        enter();
        try {
            task.run();
            return Optional.empty();
        } catch (ReplicaNotAvailableException retriable) {
            return Optional.of(String.valueOf(retriable.getMessage()));
        } catch (RemoteStorageException e) {
            throw new AssertionError("the plugin has thrown what Kafka does not retry quietly", e);
        }
    }

    /** Runs a task under this thread's name. Returns false if the plugin could not answer. */
    boolean run(EventLoop loop, Task task) {
        enter();
        try {
            task.run();
            return true;
        } catch (ReplicaNotAvailableException retriable) {
            return false;
        } catch (RemoteStorageException | RuntimeException e) {
            loop.violate("the plugin has thrown what Kafka does not retry quietly: " + e);
            return false;
        }
    }
}
