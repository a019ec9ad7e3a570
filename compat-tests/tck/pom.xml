<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.shelfmark</groupId>
    <artifactId>shelfmark</artifactId>
    <version>0.13.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>shelfmark-tck</artifactId>
  <name>Shelfmark: compatibility suite for stores</name>
  <description>The contracts that every store must pass, alone and under the plugin.</description>

  <properties>
    <!-- junit-platform.properties runs classes at the same time. -->
    <tests.forks>1</tests.forks>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.shelfmark</groupId>
      <artifactId>shelfmark-plugin</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-clients</artifactId>
    </dependency>
    <!-- The model check compares with Kafka's own cache, which needs none of this jar's dependencies. -->
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-storage</artifactId>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-storage-api</artifactId>
    </dependency>
    <!-- The contracts are tests that stores extend, hence the compile scope. -->
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-params</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>

    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <profiles>
    <profile>
      <!-- The catalogue, against its own unit tests and the contracts in memory together. -->
      <id>mutations</id>
      <activation>
        <property>
          <name>mutations</name>
          <value>catalogue</value>
        </property>
      </activation>
      <properties>
        <targetClasses>dev.shelfmark.catalogue.*,dev.shelfmark.config.*,dev.shelfmark.kafka.*,dev.shelfmark.store.memory.*</targetClasses>
        <targetTests>dev.shelfmark.catalogue.*,dev.shelfmark.kafka.*,dev.shelfmark.compat.memory.*</targetTests>
      </properties>
      <dependencies>
        <!-- PIT changes only the classes of direct dependencies. -->
        <dependency>
          <groupId>dev.shelfmark</groupId>
          <artifactId>shelfmark-catalogue</artifactId>
        </dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <groupId>org.pitest</groupId>
            <artifactId>pitest-maven</artifactId>
            <configuration>
              <crossModule>true</crossModule>
              <!-- PIT could not tell which of several running tests has reached a line. -->
              <argLine>-Djunit.jupiter.execution.parallel.enabled=false</argLine>
              <additionalClasspathElements>${project.basedir}/../../api/catalogue/target/test-classes</additionalClasspathElements>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
