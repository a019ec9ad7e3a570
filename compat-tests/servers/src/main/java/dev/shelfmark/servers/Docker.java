package dev.shelfmark.servers;

import org.testcontainers.DockerClientFactory;

/** This machine's Docker. */
public final class Docker {

    private Docker() {}

    /** Returns whether Docker responds. Suppresses the stack traces that Testcontainers logs if it does not. */
    public static boolean isAvailable() {
        System.setProperty("org.slf4j.simpleLogger.log.org.testcontainers", "off");
        return DockerClientFactory.instance().isDockerAvailable();
    }
}
