# Alerts for Kafka's tiered storage. docs/guides/monitoring.md explains each metric, and has a row for each alert. A counter only appears
# with its first event, so the rules also treat a new series as an increase.
groups:
  - name: shelfmark
    rules:
      - alert: ShelfmarkBrokerMetricsAbsent
        expr: absent(shelfmark_ready)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "No broker exports Shelfmark's metrics, so the alerts about brokers cannot fire"
          description: "Run Prometheus' JMX exporter with the rules of jmx-exporter.yml. Strimzi's Metrics Reporter does not export these metrics."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkbrokermetricsabsent"
      - alert: ShelfmarkCheckMetricsAbsent
        expr: absent(shelfmark_check_completed_timestamp_seconds)
        for: 3h
        labels: {severity: warning}
        annotations:
          summary: "There are no metrics of 'shelfmark check', so the alerts about its findings cannot fire"
          description: "Run 'shelfmark check --metrics' from a timer, and let Prometheus collect its file."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkcheckmetricsabsent"
      - alert: ShelfmarkFullCheckAbsent
        expr: absent(shelfmark_check_completed_timestamp_seconds{scope!="quick"}) and on () shelfmark_check_completed_timestamp_seconds
        for: 26h
        labels: {severity: warning}
        annotations:
          summary: "Only the quick check runs, so gaps and lost objects may go unnoticed"
          description: "Also run 'shelfmark check --metrics' without --quick, once a day."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkfullcheckabsent"
      - alert: ShelfmarkNotReady
        # Until the cutover of a migration, a broker serves from Kafka's topic.
        expr: shelfmark_ready == 0 unless shelfmark_bridge_source_of_truth == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.broker }}: the catalogue does not answer"
          description: "Nothing tiered can be read or uploaded. The broker's log names the reason after 'the catalogue is not ready'."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarknotready"
      - alert: ShelfmarkJournalNotWritable
        expr: shelfmark_journal_writable == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.broker }} cannot write its journal"
          description: "If the broker stops and the database then loses commits, records can be lost. Its log names the file and the cause."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkjournalnotwritable"
      - alert: ShelfmarkPartitionsQuarantined
        expr: shelfmark_quarantined_partitions > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.broker }} has quarantined {{ $value }} partitions"
          description: "Their tiered data cannot be read, and their uploads wait. 'shelfmark state' names them, and 'shelfmark repair' opens them."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkpartitionsquarantined"
      - alert: ShelfmarkStaleAnswers
        expr: increase(shelfmark_outage_answers_total[5m]) > 0 or (shelfmark_outage_answers_total unless shelfmark_outage_answers_total offset 5m) > 0
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} answers from memory because the database is away"
          description: "After cache.outage.max.staleness.ms reads of tiered data fail retriably."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkstaleanswers"
      - alert: ShelfmarkWritesQueue
        expr: min_over_time(shelfmark_waiting_writes[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }}: the queue of writes does not empty"
          description: "The database is slow; see shelfmark_store_request_latency_p99_ms."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkwritesqueue"
      - alert: ShelfmarkWritesFail
        expr: >-
          increase(shelfmark_call_failures_total{operation=~"add|update|delete-partition"}[3m]) > 0
          or (shelfmark_call_failures_total{operation=~"add|update|delete-partition"} unless shelfmark_call_failures_total offset 3m) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.broker }}: writes of kind {{ $labels.operation }} fail"
          description: "Segments are not copied to the remote tier, or not deleted from it. Kafka tries again; local disks fill up meanwhile."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkwritesfail"
      - alert: ShelfmarkReadsFail
        expr: >-
          increase(shelfmark_call_failures_total{operation!~"add|update|delete-partition"}[3m]) > 0
          or (shelfmark_call_failures_total{operation!~"add|update|delete-partition"} unless shelfmark_call_failures_total offset 3m) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }}: reads of kind {{ $labels.operation }} fail"
          description: "Consumers of tiered data wait and try again."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkreadsfail"
      - alert: ShelfmarkCommitConflicts
        expr: increase(shelfmark_commit_conflicts_total[15m]) > 10
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} keeps losing commits to another writer"
          description: "Two brokers write one partition: one of them is a stale leader. Nothing is written wrongly."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkcommitconflicts"
      - alert: ShelfmarkUploadStalled
        expr: shelfmark_upload_pending_seconds > 600
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.broker }} has not finished an upload of {{ $labels.topic }}-{{ $labels.partition }} for ten minutes"
          description: "'shelfmark explain {{ $labels.topic }}' says why. If the upload hangs, restart the broker or move the leader."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkuploadstalled"
      # The next two rules select by severity alone, so that every serious finding fires an alert, whatever its kind. A finding that both
      # the quick and the full check report fires once.
      - alert: ShelfmarkCheckFoundLoss
        expr: max without (scope) (shelfmark_findings{severity="loss"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: records cannot be read, or are about to be lost ({{ $labels.kind }})"
          description: "'shelfmark check --only {{ $labels.kind }}' with the same brokers and bucket names the offsets and the next step. Do not wait: retention may delete the last copy."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#{{ $labels.kind | toLower }}"
      - alert: ShelfmarkCheckFoundError
        expr: max without (scope) (shelfmark_findings{severity="error"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: tiered storage does not work as it should ({{ $labels.kind }})"
          description: "'shelfmark check --only {{ $labels.kind }}' with the same brokers and bucket names the broker or partition, and the next step."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#{{ $labels.kind | toLower }}"
      - alert: ShelfmarkCheckFoundRisk
        # During a rolling restart, a partition may lack a leader and so cannot be examined. The delay lets that pass, and where quick checks
        # run, they decide, because the result of a full check stays for a day.
        expr: >-
          max without (scope) (
            shelfmark_findings{severity="warning",kind="SAFEGUARD_OFF"}
            or shelfmark_findings{kind="NOT_EXAMINED",scope="quick"}
            or (shelfmark_findings{kind="NOT_EXAMINED"} unless on () shelfmark_check_completed_timestamp_seconds{scope="quick"})
          ) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: a safeguard is off, or the check cannot see everything ({{ $labels.kind }})"
          description: "'shelfmark check --only {{ $labels.kind }}' with the same brokers and bucket names the cause and the next step."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#{{ $labels.kind | toLower }}"
      - alert: ShelfmarkCheckFoundLeak
        expr: max without (scope) (shelfmark_findings{kind=~"ORPHAN|LEFTOVER_SEGMENT|OBJECT_OF_UNKNOWN_TOPIC"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: the bucket has objects that Kafka will never delete ({{ $labels.kind }})"
          description: "You pay for these objects. 'shelfmark check --only {{ $labels.kind }}' with the bucket names them, and the next step."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#{{ $labels.kind | toLower }}"
      - alert: ShelfmarkPurgeBehind
        expr: max without (scope) (shelfmark_findings{kind="PURGE_BACKLOG"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }}: rows of deleted segments are not purged"
          description: "Do brokers run, and do their logs tell of failed purges? On DynamoDB: is the table's time to live on?"
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#purge_backlog"
      - alert: ShelfmarkCheckStale
        # A full check once a day is only enough if quick checks run in between.
        expr: >-
          time() - shelfmark_check_completed_timestamp_seconds{scope="quick"} > 1800
          or time() - shelfmark_check_completed_timestamp_seconds > 26 * 3600
          or (time() - shelfmark_check_completed_timestamp_seconds > 3 * 3600 unless on () shelfmark_check_completed_timestamp_seconds{scope="quick"})
        labels: {severity: warning}
        annotations:
          summary: "A scheduled check of tiered storage is overdue"
          description: "'shelfmark check --metrics' fails or does not run: its output says why."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkcheckstale"
