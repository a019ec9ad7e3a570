version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    groups:
      minor-and-patch:
        update-types: [minor, patch]
    ignore:
      # The supported brokers decide these versions; tests pin older ones on purpose.
      - dependency-name: 'org.apache.kafka:*'
      - dependency-name: 'org.slf4j:*'
      # Kafka's own suites need JUnit 5.
      - dependency-name: 'org.junit*'
        update-types: ['version-update:semver-major']
      # Newer versions need Java 21.
      - dependency-name: com.google.errorprone:error_prone_core
      - dependency-name: com.puppycrawl.tools:checkstyle
        update-types: ['version-update:semver-major']

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
