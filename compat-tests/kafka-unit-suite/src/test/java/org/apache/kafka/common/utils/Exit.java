package org.apache.kafka.common.utils;

/** Replaces a class that Kafka's published tests use and that the supported version has moved. */
public final class Exit {

    private Exit() {}

    /** Adds a shutdown hook. The tests remove temporary directories with it. */
    public static void addShutdownHook(String name, Runnable work) {
        Runtime.getRuntime().addShutdownHook(new Thread(work, name));
    }
}
