name: tests

on:
  push:
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  parts:
    if: github.event_name == 'push' || github.event_name == 'pull_request'
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        java: [17, 21, 25]
        part: [lint, short-tests, integration-tests, dynamodb-tests, pages, release]
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: ${{ matrix.java }}
          cache: maven
      - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
        with:
          init-shell: none
      - run: .ci/run ${{ matrix.part }}
      - if: failure()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: test-logs-${{ matrix.part }}-${{ matrix.java }}
          path: '**/target/surefire-reports/'

  # The README promises that a JDK and Maven are enough, so install nothing else here.
  bare-system:
    if: github.event_name == 'push' || github.event_name == 'pull_request'
    runs-on: ubuntu-24.04
    container: debian:12
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        user: [root, newcomer]
    env:
      ACCOUNT: ${{ matrix.user }}
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends openjdk-17-jdk-headless maven
      # Without Git, this downloads the files without their history.
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - run: useradd --create-home newcomer && chown -R "$ACCOUNT" .
      - name: Run the README's commands without the runner's variables, and with a strict umask
        run: |
          env -i /usr/sbin/runuser -u "$ACCOUNT" -- /usr/bin/env PATH=/usr/bin:/bin bash -exc '
            umask 077
            bin/quickstart
            mvn -B -ntp package -Parchives -pl cli -am
            mvn -B -ntp verify'
      - if: failure()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: test-logs-bare-${{ matrix.user }}
          path: '**/target/surefire-reports/'

  # What a developer with Docker gets without a setting: Testcontainers starts PostgreSQL.
  testcontainers:
    if: github.event_name == 'push' || github.event_name == 'pull_request'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: 17
          cache: maven
      - run: >-
          mvn -B -ntp verify -pl jdbc-store -am -Dtests.excluded=long-plugin
          -Dtest='PostgresStoreTest,PostgresPluginTest,MigrationTest' -Dsurefire.failIfNoSpecifiedTests=false
      # The tests would also pass on the runner's own PostgreSQL. Only Testcontainers pulls the image.
      - run: test -n "$(docker image ls --quiet postgres)"
      - if: failure()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: test-logs-testcontainers
          path: '**/target/surefire-reports/'

  containers:
    if: github.event_name == 'push' || github.event_name == 'pull_request'
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: 17
          cache: maven
      - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
        with:
          init-shell: none
      - run: bin/release
      - run: .ci/containers
      - if: failure()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: test-logs-containers
          path: '**/target/surefire-reports/'

  long-tests:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        part: [long-plugin, long-commands, long-kafka]
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          # RollingUpgradeTest builds the previous release from the history.
          fetch-depth: 0
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: 17
          cache: maven
      - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
        with:
          init-shell: none
      - name: Download Aiven's storage plugin for AivenPluginBrokerTest
        if: matrix.part == 'long-commands'
        shell: bash
        env:
          VERSION: 1.2.1
        run: |
          mkdir "$RUNNER_TEMP/aiven"
          for part in core filesystem; do
            curl --fail --silent --show-error --location --retry 3 --output "$RUNNER_TEMP/$part.tgz" \
              "https://github.com/Aiven-Open/tiered-storage-for-apache-kafka/releases/download/v$VERSION/$part-$VERSION.tgz"
            tar -xzf "$RUNNER_TEMP/$part.tgz" -C "$RUNNER_TEMP/aiven" --strip-components=1
          done
          echo "COMPAT_AIVEN_PLUGIN=$RUNNER_TEMP/aiven" >> "$GITHUB_ENV"
      - run: .ci/run ${{ matrix.part }}
      - if: failure()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: test-logs-${{ matrix.part }}
          path: '**/target/surefire-reports/'

  release-files:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: 17
          cache: maven
      # .ci/scan installs Grype with it.
      - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
        with:
          init-shell: none
      - run: bin/release --verify
      - run: .ci/scan
