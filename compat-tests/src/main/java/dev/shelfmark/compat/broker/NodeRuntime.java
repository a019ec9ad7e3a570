package dev.shelfmark.compat.broker;

import dev.shelfmark.servers.ChildProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs Kafka's programs for the nodes of a cluster.
 *
 * @param kafka the jars
 * @param directory the cluster's directory, for files that all nodes share
 * @param tiedToParent whether the processes exit with this JVM
 * @param jvm the JVM options
 */
record NodeRuntime(KafkaDistribution kafka, Path directory, boolean tiedToParent, List<String> jvm) {

    /** Options for a fast start and a small heap: test brokers live for seconds, and several run at once. */
    static final List<String> SMALL = List.of(
            "-Xmx384m", "-Xss512k", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:+ExitOnOutOfMemoryError");

    private static final String LOGGING = """
            <?xml version="1.0" encoding="UTF-8"?>
            <Configuration status="WARN">
              <Appenders>
                <Console name="console">
                  <PatternLayout pattern="%d{HH:mm:ss.SSS} %-5p [%t] %c - %m%n"/>
                </Console>
              </Appenders>
              <Loggers>
                <Logger name="org.apache.kafka.common.config" level="WARN"/>
                <Logger name="org.apache.kafka.clients" level="WARN"/>
                <Logger name="org.apache.kafka.common.utils.AppInfoParser" level="WARN"/>
                <Logger name="org.apache.kafka.raft" level="WARN"/>
                <Root level="INFO">
                  <AppenderRef ref="console"/>
                </Root>
              </Loggers>
            </Configuration>
            """;

    private static final String LOGGING_BEFORE_4 = """
            log4j.rootLogger=INFO, console
            log4j.appender.console=org.apache.log4j.ConsoleAppender
            log4j.appender.console.layout=org.apache.log4j.PatternLayout
            log4j.appender.console.layout.ConversionPattern=%d{HH:mm:ss.SSS} %-5p [%t] %c - %m%n
            """;

    /** The options of Kafka's own start script. */
    static List<String> asInProduction(long heapMib) {
        return List.of(
                "-Xmx" + heapMib + "m",
                "-Xms" + heapMib + "m",
                "-XX:+UseG1GC",
                "-XX:MaxGCPauseMillis=20",
                "-XX:InitiatingHeapOccupancyPercent=35",
                "-XX:+ExplicitGCInvokesConcurrent",
                "-XX:+ExitOnOutOfMemoryError");
    }

    void prepare() {
        try {
            Files.createDirectories(directory);
            Files.writeString(logging(), LOGGING);
            Files.writeString(loggingBefore4(), LOGGING_BEFORE_4);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot prepare " + directory, e);
        }
    }

    ChildProcess start(String name, Path properties, Path log) {
        return ChildProcess.start(name, java("kafka.Kafka", properties.toString()), log, tiedToParent);
    }

    List<String> format(String clusterId, Path properties) {
        // The equals sign: a cluster id may begin with a hyphen.
        return java(
                "kafka.tools.StorageTool", "format", "--cluster-id=" + clusterId, "--config", properties.toString());
    }

    private List<String> java(String... mainAndArguments) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(jvm);
        command.add("-Dlog4j2.configurationFile=" + logging());
        command.add("-Dlog4j.configuration=file:" + loggingBefore4());
        command.add("-cp");
        command.add(kafka.classPath());
        command.addAll(List.of(mainAndArguments));
        return command;
    }

    private Path logging() {
        return directory.resolve("log4j2.xml");
    }

    private Path loggingBefore4() {
        return directory.resolve("log4j.properties");
    }
}
