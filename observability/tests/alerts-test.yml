# For 'promtool test rules': each alert fires when it should, and is silent before.
rule_files: [../prometheus-alerts.yml]
evaluation_interval: 1m
tests:
  - name: brokers that export only Kafka's metrics, and a check that has never run
    interval: 1m
    input_series:
      - series: kafka_server_replicamanager_leadercount{broker="1"}
        values: 7x190
    alert_rule_test:
      - {eval_time: 9m, alertname: ShelfmarkBrokerMetricsAbsent, exp_alerts: []}
      - eval_time: 11m
        alertname: ShelfmarkBrokerMetricsAbsent
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "No broker exports Shelfmark's metrics, so the alerts about brokers cannot fire"
              description: "Run Prometheus' JMX exporter with the rules of jmx-exporter.yml. Strimzi's Metrics Reporter does not export these metrics."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkbrokermetricsabsent"
      - {eval_time: 179m, alertname: ShelfmarkCheckMetricsAbsent, exp_alerts: []}
      - eval_time: 181m
        alertname: ShelfmarkCheckMetricsAbsent
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "There are no metrics of 'shelfmark check', so the alerts about its findings cannot fire"
              description: "Run 'shelfmark check --metrics' from a timer, and let Prometheus collect its file."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkcheckmetricsabsent"
  - name: metrics that are there, but for a restart
    interval: 1m
    input_series:
      - series: shelfmark_ready{broker="1"}
        values: 1x10 stale _x5 1x180
      - series: shelfmark_check_completed_timestamp_seconds
        values: 0+60x190
    alert_rule_test:
      - {eval_time: 16m, alertname: ShelfmarkBrokerMetricsAbsent, exp_alerts: []}
      - {eval_time: 181m, alertname: ShelfmarkBrokerMetricsAbsent, exp_alerts: []}
      - {eval_time: 181m, alertname: ShelfmarkCheckMetricsAbsent, exp_alerts: []}
  - name: a broker that is not ready for more than two minutes
    interval: 1m
    input_series:
      - series: shelfmark_ready{broker="1"}
        values: 1 0x5
      - series: shelfmark_ready{broker="2"}
        values: 1x6
      - series: shelfmark_ready{broker="3"}
        values: 0x6
      - series: shelfmark_bridge_source_of_truth{broker="3"}
        values: 1x6
    alert_rule_test:
      - {eval_time: 2m, alertname: ShelfmarkNotReady, exp_alerts: []}
      - eval_time: 4m
        alertname: ShelfmarkNotReady
        exp_alerts:
          - exp_labels: {severity: critical, broker: "1"}
            exp_annotations:
              summary: "Broker 1: the catalogue does not answer"
              description: "Nothing tiered can be read or uploaded. The broker's log names the reason after 'the catalogue is not ready'."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarknotready"
  - name: a first stale answer, and later ones
    interval: 1m
    input_series:
      - series: shelfmark_outage_answers_total{broker="1"}
        values: _x10 1x20 5x20
    alert_rule_test:
      - {eval_time: 9m, alertname: ShelfmarkStaleAnswers, exp_alerts: []}
      - &stale
        eval_time: 12m
        alertname: ShelfmarkStaleAnswers
        exp_alerts:
          - exp_labels: {severity: warning, broker: "1"}
            exp_annotations:
              summary: "Broker 1 answers from memory because the database is away"
              description: "After cache.outage.max.staleness.ms reads of tiered data fail retriably."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkstaleanswers"
      - {eval_time: 25m, alertname: ShelfmarkStaleAnswers, exp_alerts: []}
      - {<<: *stale, eval_time: 34m}
  - name: a queue that does not empty, and one that does
    interval: 1m
    input_series:
      - series: shelfmark_waiting_writes{broker="1"}
        values: 1+2x20
      - series: shelfmark_waiting_writes{broker="2"}
        values: 5 0 7 0 9 0 11 0 13 0 15 0 17 0 19 0
    alert_rule_test:
      - {eval_time: 3m, alertname: ShelfmarkWritesQueue, exp_alerts: []}
      - eval_time: 14m
        alertname: ShelfmarkWritesQueue
        exp_alerts:
          - exp_labels: {severity: warning, broker: "1"}
            exp_annotations:
              summary: "Broker 1: the queue of writes does not empty"
              description: "The database is slow; see shelfmark_store_request_latency_p99_ms."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkwritesqueue"
  - name: failing writes and reads
    interval: 1m
    input_series:
      - series: shelfmark_call_failures_total{broker="1",operation="add"}
        values: _x5 1+1x20
      - series: shelfmark_call_failures_total{broker="1",operation="lookup"}
        values: 0+1x25
      # One failure, as at a failover of the database, wakes nobody.
      - series: shelfmark_call_failures_total{broker="2",operation="add"}
        values: 0x6 1x20
    alert_rule_test:
      - {eval_time: 6m, alertname: ShelfmarkWritesFail, exp_alerts: []}
      - eval_time: 14m
        alertname: ShelfmarkWritesFail
        exp_alerts:
          - exp_labels: {severity: critical, broker: "1", operation: add}
            exp_annotations:
              summary: "Broker 1: writes of kind add fail"
              description: "Segments are not copied to the remote tier, or not deleted from it. Kafka tries again; local disks fill up meanwhile."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkwritesfail"
      - eval_time: 14m
        alertname: ShelfmarkReadsFail
        exp_alerts:
          - exp_labels: {severity: warning, broker: "1", operation: lookup}
            exp_annotations:
              summary: "Broker 1: reads of kind lookup fail"
              description: "Consumers of tiered data wait and try again."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkreadsfail"
  - name: conflicts that continue
    interval: 1m
    input_series:
      - series: shelfmark_commit_conflicts_total{broker="1"}
        values: 0+2x60
      - series: shelfmark_commit_conflicts_total{broker="2"}
        values: 0 3x59
    alert_rule_test:
      - eval_time: 40m
        alertname: ShelfmarkCommitConflicts
        exp_alerts:
          - exp_labels: {severity: warning, broker: "1"}
            exp_annotations:
              summary: "Broker 1 keeps losing commits to another writer"
              description: "Two brokers write one partition: one of them is a stale leader. Nothing is written wrongly."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkcommitconflicts"
  - name: an upload that does not finish, and slow ones that do
    interval: 1m
    input_series:
      - series: shelfmark_upload_pending_seconds{broker="1",topic="orders",partition="7"}
        values: 30+60x12
      - series: shelfmark_upload_pending_seconds{broker="2",topic="orders",partition="8"}
        values: 30+60x6 30+60x6
    alert_rule_test:
      - {eval_time: 9m, alertname: ShelfmarkUploadStalled, exp_alerts: []}
      - eval_time: 11m
        alertname: ShelfmarkUploadStalled
        exp_alerts:
          - exp_labels: {severity: critical, broker: "1", topic: orders, partition: "7"}
            exp_annotations:
              summary: "Broker 1 has not finished an upload of orders-7 for ten minutes"
              description: "'shelfmark explain orders' says why. If the upload hangs, restart the broker or move the leader."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkuploadstalled"
  - name: leaked objects, but not an unfinished upload
    interval: 1m
    input_series:
      - series: shelfmark_findings{cluster="c",kind="ORPHAN"}
        values: _x5 3x5
      - series: shelfmark_findings{cluster="c",kind="INCOMPLETE_ROW"}
        values: 1x10
    alert_rule_test:
      - {eval_time: 4m, alertname: ShelfmarkCheckFoundLeak, exp_alerts: []}
      - eval_time: 7m
        alertname: ShelfmarkCheckFoundLeak
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, kind: ORPHAN}
            exp_annotations:
              summary: "Cluster c: the bucket has objects that Kafka will never delete (ORPHAN)"
              description: "You pay for these objects. 'shelfmark check --only ORPHAN' with the bucket names them, and the next step."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#orphan"
  - name: what the check found, and a check that no longer runs
    interval: 1h
    input_series:
      - series: shelfmark_findings{cluster="c",kind="PURGE_BACKLOG"}
        values: _x20 3x28
      - series: shelfmark_check_completed_timestamp_seconds
        values: 0+3600x20 72000x28
    alert_rule_test:
      - {eval_time: 19h, alertname: ShelfmarkPurgeBehind, exp_alerts: []}
      - {eval_time: 20h, alertname: ShelfmarkCheckStale, exp_alerts: []}
      - eval_time: 26h
        alertname: ShelfmarkPurgeBehind
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, kind: PURGE_BACKLOG}
            exp_annotations:
              summary: "Cluster c: rows of deleted segments are not purged"
              description: "Do brokers run, and do their logs tell of failed purges? On DynamoDB: is the table's time to live on?"
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#purge_backlog"
      - eval_time: 26h
        alertname: ShelfmarkCheckStale
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "A scheduled check of tiered storage is overdue"
              description: "'shelfmark check --metrics' fails or does not run: its output says why."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkcheckstale"
  - name: a journal that cannot be written, and one that can again at its next try
    interval: 1m
    input_series:
      - series: shelfmark_journal_writable{broker="1"}
        values: 1 0x5
      - series: shelfmark_journal_writable{broker="2"}
        values: 1 1 1 0 1 1
    alert_rule_test:
      - eval_time: 4m
        alertname: ShelfmarkJournalNotWritable
        exp_alerts:
          - exp_labels: {severity: critical, broker: "1"}
            exp_annotations:
              summary: "Broker 1 cannot write its journal"
              description: "If the broker stops and the database then loses commits, records can be lost. Its log names the file and the cause."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkjournalnotwritable"
  - name: a quarantine that lasts, and one that a leader ends by itself
    interval: 1m
    input_series:
      - series: shelfmark_quarantined_partitions{broker="1"}
        values: 0 3x5
      - series: shelfmark_quarantined_partitions{broker="2"}
        values: 0 0 0 40 40 0
    alert_rule_test:
      - {eval_time: 2m, alertname: ShelfmarkPartitionsQuarantined, exp_alerts: []}
      - eval_time: 4m
        alertname: ShelfmarkPartitionsQuarantined
        exp_alerts:
          - exp_labels: {severity: critical, broker: "1"}
            exp_annotations:
              summary: "Broker 1 has quarantined 3 partitions"
              description: "Their tiered data cannot be read, and their uploads wait. 'shelfmark state' names them, and 'shelfmark repair' opens them."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkpartitionsquarantined"
  - name: a loss and an error, beside findings that can wait
    interval: 1m
    input_series:
      - series: shelfmark_findings{cluster="c",kind="ORPHAN",severity="warning"}
        values: 7x4
      - series: shelfmark_findings{cluster="c",kind="DAMAGED_SEGMENT",severity="warning"}
        values: 1x4
      - series: shelfmark_findings{cluster="c",kind="ONLY_LOCAL",severity="loss"}
        values: _ _ 1x2
      - series: shelfmark_findings{cluster="c",kind="SAFEGUARD_OFF",severity="error",scope="quick"}
        values: _ _ 1x2
      - series: shelfmark_findings{cluster="c",kind="SAFEGUARD_OFF",severity="error",scope="full"}
        values: _ _ 1x2
    alert_rule_test:
      - {eval_time: 1m, alertname: ShelfmarkCheckFoundLoss, exp_alerts: []}
      - {eval_time: 1m, alertname: ShelfmarkCheckFoundError, exp_alerts: []}
      - eval_time: 2m
        alertname: ShelfmarkCheckFoundLoss
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, kind: ONLY_LOCAL}
            exp_annotations:
              summary: "Cluster c: records cannot be read, or are about to be lost (ONLY_LOCAL)"
              description: "'shelfmark check --only ONLY_LOCAL' with the same brokers and bucket names the offsets and the next step. Do not wait: retention may delete the last copy."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#only_local"
      - eval_time: 2m
        alertname: ShelfmarkCheckFoundError
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, kind: SAFEGUARD_OFF}
            exp_annotations:
              summary: "Cluster c: tiered storage does not work as it should (SAFEGUARD_OFF)"
              description: "'shelfmark check --only SAFEGUARD_OFF' with the same brokers and bucket names the broker or partition, and the next step."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#safeguard_off"
  - name: a safeguard that stays off, and a partition that has no leader during one check
    interval: 1m
    input_series:
      - series: shelfmark_findings{cluster="c",kind="SAFEGUARD_OFF",severity="warning",scope="quick"}
        values: 1x12
      - series: shelfmark_findings{cluster="c",kind="NOT_EXAMINED",severity="warning",scope="quick"}
        values: _x6 1x5 stale
    alert_rule_test:
      - eval_time: 11m
        alertname: ShelfmarkCheckFoundRisk
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, kind: SAFEGUARD_OFF}
            exp_annotations:
              summary: "Cluster c: a safeguard is off, or the check cannot see everything (SAFEGUARD_OFF)"
              description: "'shelfmark check --only SAFEGUARD_OFF' with the same brokers and bucket names the cause and the next step."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#safeguard_off"
  - name: quick checks that stop after a day, and a full check that ran only once
    interval: 5m
    input_series:
      - series: shelfmark_check_completed_timestamp_seconds{scope="quick"}
        values: 0+300x288 86400x40
      - series: shelfmark_check_completed_timestamp_seconds{scope="full"}
        values: 0x330
    alert_rule_test:
      - {eval_time: 24h25m, alertname: ShelfmarkCheckStale, exp_alerts: []}
      - eval_time: 24h35m
        alertname: ShelfmarkCheckStale
        exp_alerts:
          - exp_labels: {severity: warning, scope: quick}
            exp_annotations: &overdue
              summary: "A scheduled check of tiered storage is overdue"
              description: "'shelfmark check --metrics' fails or does not run: its output says why."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkcheckstale"
      - eval_time: 26h5m
        alertname: ShelfmarkCheckStale
        exp_alerts:
          - {exp_labels: {severity: warning, scope: quick}, exp_annotations: *overdue}
          - {exp_labels: {severity: warning, scope: full}, exp_annotations: *overdue}
      - {eval_time: 27h, alertname: ShelfmarkFullCheckAbsent, exp_alerts: []}
  - name: quick checks without a full one
    interval: 5m
    input_series:
      - series: shelfmark_check_completed_timestamp_seconds{scope="quick"}
        values: 0+300x330
    alert_rule_test:
      - {eval_time: 25h, alertname: ShelfmarkFullCheckAbsent, exp_alerts: []}
      - eval_time: 27h
        alertname: ShelfmarkFullCheckAbsent
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "Only the quick check runs, so gaps and lost objects may go unnoticed"
              description: "Also run 'shelfmark check --metrics' without --quick, once a day."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/guides/monitoring.md#shelfmarkfullcheckabsent"
