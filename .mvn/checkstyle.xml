<?xml version="1.0"?>
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN" "https://checkstyle.org/dtds/configuration_1_3.dtd">
<!-- What the formatter and Error Prone do not check. It applies to main code. -->
<module name="Checker">
  <!--
    Methods need Javadoc only in the published APIs, which docs/ARCHITECTURE.md lists. Elsewhere, a required comment would
    mostly repeat the method's name. The three patterns exempt the internal code: in api/, in the stores, and in the command.
  -->
  <module name="SuppressionSingleFilter">
    <property name="checks" value="MissingJavadocMethod"/>
    <property name="files" value="api.(catalogue|plugin).src|shelfmark.(retry|threads|errors|text|audit.internal|audit.status).|compat-tests.(?!tck.src.main.java.dev.shelfmark.compat.harness)[\w-]+.src"/>
  </module>
  <module name="SuppressionSingleFilter">
    <property name="checks" value="MissingJavadocMethod"/>
    <property name="files" value="(jdbc-store|dynamodb-store|rds-iam).src(?!.*CredentialsProvider\.java)"/>
  </module>
  <module name="SuppressionSingleFilter">
    <property name="checks" value="MissingJavadocMethod"/>
    <property name="files" value="(operations.\w+|migration-tool|cli).src(?!.*\W(SegmentLayout|ObjectName|SegmentName|StoredSegment|StoredObject|ObjectStorage)\.java)"/>
  </module>
  <module name="TreeWalker">
    <module name="CyclomaticComplexity">
      <property name="max" value="15"/>
      <!-- A flat table of cases is easy to read, however long it is. -->
      <property name="switchBlockAsSingleDecisionPoint" value="true"/>
    </module>
    <!-- Every public type says what it is for. -->
    <module name="MissingJavadocType"/>
    <module name="MissingJavadocMethod">
      <property name="tokens" value="METHOD_DEF"/>
    </module>
  </module>
</module>
