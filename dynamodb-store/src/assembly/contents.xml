<component xmlns="http://maven.apache.org/ASSEMBLY-COMPONENT/2.2.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/ASSEMBLY-COMPONENT/2.2.0 http://maven.apache.org/xsd/assembly-component-2.2.0.xsd">
  <!-- The directory for remote.log.metadata.manager.class.path: what a broker lacks, and nothing that it has. -->
  <dependencySets>
    <dependencySet>
      <outputDirectory>.</outputDirectory>
      <scope>runtime</scope>
      <fileMode>0644</fileMode>
      <directoryMode>0755</directoryMode>
      <useTransitiveFiltering>true</useTransitiveFiltering>
      <excludes>
        <!-- Streams of events: DynamoDB and STS have none. -->
        <exclude>software.amazon.awssdk:eventstream</exclude>
        <exclude>software.amazon.awssdk:http-auth-aws-eventstream</exclude>
        <!-- For text files, of which this store reads none. -->
        <exclude>commons-io:*</exclude>
        <!-- The broker has it, and must share it. -->
        <exclude>org.slf4j:*</exclude>
        <!-- Annotations, of no use at run time. -->
        <exclude>org.jspecify:*</exclude>
      </excludes>
    </dependencySet>
  </dependencySets>
  <fileSets>
    <fileSet>
      <directory>${project.basedir}/..</directory>
      <outputDirectory>.</outputDirectory>
      <fileMode>0644</fileMode>
      <directoryMode>0755</directoryMode>
      <includes>
        <include>LICENSE</include>
      </includes>
    </fileSet>
  </fileSets>
</component>
