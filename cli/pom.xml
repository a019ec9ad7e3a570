<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.shelfmark</groupId>
    <artifactId>shelfmark</artifactId>
    <version>0.9.0-SNAPSHOT</version>
  </parent>

  <artifactId>shelfmark-cli</artifactId>
  <name>Shelfmark: the shelfmark command</name>
  <description>The main class, which lists the commands, and their archive.</description>

  <properties>
    <!-- The junit-platform.properties of operations/support runs classes at the same time. -->
    <tests.forks>1</tests.forks>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.shelfmark</groupId>
      <artifactId>shelfmark-checks</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.shelfmark</groupId>
      <artifactId>shelfmark-migration-tool</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.shelfmark</groupId>
      <artifactId>shelfmark-restore</artifactId>
    </dependency>

    <!-- The back ends that come with the command; another is added by putting its jars into lib/. -->
    <dependency>
      <groupId>dev.shelfmark</groupId>
      <artifactId>shelfmark-dynamodb-store</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>dev.shelfmark</groupId>
      <artifactId>shelfmark-jdbc-store</artifactId>
      <scope>runtime</scope>
    </dependency>
    <!-- Optional for the stores, because brokers never migrate; the command does. -->
    <dependency>
      <groupId>org.flywaydb</groupId>
      <artifactId>flyway-database-postgresql</artifactId>
      <scope>runtime</scope>
    </dependency>
    <!-- Kafka's client needs it for OAUTHBEARER, but does not declare it (KAFKA-20184). -->
    <dependency>
      <groupId>org.bitbucket.b_c</groupId>
      <artifactId>jose4j</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <scope>runtime</scope>
    </dependency>

    <dependency>
      <groupId>dev.shelfmark</groupId>
      <artifactId>shelfmark-checks</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.shelfmark</groupId>
      <artifactId>shelfmark-migration-tool</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.shelfmark</groupId>
      <artifactId>shelfmark-support</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.shelfmark</groupId>
      <artifactId>shelfmark-test-servers</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-assembly-plugin</artifactId>
        <configuration>
          <finalName>shelfmark-${project.version}</finalName>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-clean-plugin</artifactId>
        <executions>
          <execution>
            <!-- A jar of an earlier build would be loaded like any other. -->
            <id>command-directory</id>
            <goals>
              <goal>clean</goal>
            </goals>
            <phase>${before.packaging.phase}</phase>
            <configuration>
              <excludeDefaultDirectories>true</excludeDefaultDirectories>
              <filesets>
                <fileset>
                  <directory>${project.build.directory}/shelfmark-${project.version}</directory>
                </fileset>
              </filesets>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
