# For 'promtool test rules': each alert fires when it should, and is silent before.
rule_files: [../prometheus-alerts.yml]
evaluation_interval: 1m
tests:
  - name: brokers that export only Kafka's metrics, and no monitor
    interval: 1m
    input_series:
      - series: kafka_server_replicamanager_leadercount{broker="1"}
        values: 7x20
    alert_rule_test:
      - {eval_time: 9m, alertname: ShelfmarkBrokerMetricsAbsent, exp_alerts: []}
      - eval_time: 11m
        alertname: ShelfmarkBrokerMetricsAbsent
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "No broker exports Shelfmark's metrics, so the alerts about brokers cannot fire"
              description: "Run Prometheus' JMX exporter with the rules of jmx-exporter.yml. Strimzi's Metrics Reporter does not export these metrics."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkbrokermetricsabsent"
      - {eval_time: 9m, alertname: ShelfmarkMonitorAbsent, exp_alerts: []}
      - eval_time: 11m
        alertname: ShelfmarkMonitorAbsent
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "Prometheus has no metrics from 'shelfmark monitor', so lost data may go unnoticed"
              description: "Start 'shelfmark monitor', and let Prometheus scrape it. It listens only on loopback unless you give it --listen."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkmonitorabsent"
  - name: metrics that are there, but for a restart
    interval: 1m
    input_series:
      - series: shelfmark_ready{broker="1"}
        values: 1x10 stale _x5 1x20
      - series: shelfmark_monitor_start_timestamp_seconds
        values: 0x10 stale _x5 1020x20
    alert_rule_test:
      - {eval_time: 16m, alertname: ShelfmarkBrokerMetricsAbsent, exp_alerts: []}
      - {eval_time: 30m, alertname: ShelfmarkBrokerMetricsAbsent, exp_alerts: []}
      - {eval_time: 16m, alertname: ShelfmarkMonitorAbsent, exp_alerts: []}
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
              description: "Nothing is uploaded, and tiered data is read at most from memory. The broker's log names the reason after 'the database cannot be reached' or 'the catalogue is not ready', whichever is later."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarknotready"
  - name: a first outage of the database, and a later one
    interval: 15s
    input_series:
      - series: shelfmark_outage_answers_total{broker="1"}
        # In the second outage only retention asks, every 30 seconds.
        values: _x40 1+1x19 20x60 21 21 22 22 23 23 24 24 25 25 26 26 27 27 28 28
    alert_rule_test:
      - {eval_time: 11m, alertname: ShelfmarkStaleAnswers, exp_alerts: []}
      - &stale
        eval_time: 13m
        alertname: ShelfmarkStaleAnswers
        exp_alerts:
          - exp_labels: {severity: warning, broker: "1"}
            exp_annotations:
              summary: "Broker 1 answers from memory because the database is away"
              description: "Uploads wait. Do not restart the broker or move its leaders, because their tiered data could then not be read."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkstaleanswers"
      - {eval_time: 25m, alertname: ShelfmarkStaleAnswers, exp_alerts: []}
      - {<<: *stale, eval_time: 33m}
  - name: restarts of the database that take 30 seconds, whenever they begin
    interval: 15s
    input_series:
      - series: shelfmark_outage_answers_total{broker="1"}
        values: _x40 1 2 3x37 4 5 6x40
      - series: shelfmark_outage_answers_total{broker="2"}
        values: _x41 1 2 3x37 4 5 6x40
      - series: shelfmark_outage_answers_total{broker="3"}
        values: _x42 1 2 3x37 4 5 6x40
      - series: shelfmark_outage_answers_total{broker="4"}
        values: _x43 1 2 3x37 4 5 6x40
      # Scraped once a minute, in the middle of each restart.
      - series: shelfmark_outage_answers_total{broker="5"}
        values: _x40 1 _x3 3 _x3 3 _x3 3 _x3 3 _x3 4 _x3 6 _x3 6 _x3 6 _x3 6
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertname="ShelfmarkStaleAnswers",alertstate="firing"}[30m])', eval_time: 30m, exp_samples: []}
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
              description: "The database is slow; see shelfmark_store_request_latency_p99_seconds."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkwritesqueue"
  - name: failing calls
    interval: 1m
    input_series:
      - series: shelfmark_call_failures_total{broker="1",operation="add"}
        values: _x5 1+1x20
      - series: shelfmark_call_failures_total{broker="1",operation="lookup"}
        values: 0x5 1+1x20
      # One failure, as at a failover of the database, wakes nobody.
      - series: shelfmark_call_failures_total{broker="2",operation="add"}
        values: 0x6 1x20
    alert_rule_test:
      - {eval_time: 6m, alertname: ShelfmarkCallsFail, exp_alerts: []}
      - eval_time: 14m
        alertname: ShelfmarkCallsFail
        exp_alerts:
          - exp_labels: {severity: warning, broker: "1"}
            exp_annotations:
              summary: "Broker 1: Kafka's calls to the plugin fail"
              description: "The broker's log has the cause. Kafka tries again, while uploads, deletions or consumers wait."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkcallsfail"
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
              description: "Two brokers write one partition, and this broker may be the healthy one. Find the stale leader, which has lost touch with its controller, and stop that broker, because it can delete segments that the new leader needs."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkcommitconflicts"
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
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkjournalnotwritable"
  - name: a cache that is too small, and one that is only while another broker restarts
    interval: 5m
    input_series:
      - series: shelfmark_cache_demand_ratio{broker="1"}
        values: 0.9 1.25x4
      - series: shelfmark_cache_demand_ratio{broker="2"}
        values: 0.8 0.8 0.8 1.2 1.2 0.8
    alert_rule_test:
      - eval_time: 21m
        alertname: ShelfmarkCacheTooSmall
        exp_alerts:
          - exp_labels: {severity: warning, broker: "1"}
            exp_annotations:
              summary: "Broker 1: the cache is too small"
              description: "The broker reads whole partitions from the database again and again. Raise cache.max.segments to the value in its log."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkcachetoosmall"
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
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkpartitionsquarantined"
  - name: consumers that get stuck in the tenth minute page once for each topic, and stay paged
    interval: 1m
    input_series:
      # The counters appear with a high value, on two brokers, and a scrape fails. Later the monitor agrees.
      - {series: 'kafka_server_brokertopicmetrics_remotefetcherrors_total{instance="1",topic="denied"}', values: _x10 900+900x3 stale 5400+900x20}
      - {series: 'kafka_server_brokertopicmetrics_remotefetcherrors_total{instance="2",topic="denied"}', values: _x12 900+900x20}
      - {series: 'shelfmark_findings{cluster="c",topic="denied",kind="UNREADABLE_TOPIC",severity="loss"}', values: _x20 1x10}
      # One attempt every three minutes, beside a healthy consumer.
      - {series: 'kafka_server_brokertopicmetrics_remotefetcherrors_total{instance="1",topic="slow"}', values: _x10 1x2 2x2 3x2 4x2 5x2 6x2 7x2}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchrequests_total{instance="1",topic="slow"}', values: 1+500x30}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchbytes_total{instance="1",topic="slow"}', values: 1+500x30}
      # One attempt every five minutes.
      - {series: 'kafka_server_brokertopicmetrics_remotefetchrequests_total{instance="1",topic="very-slow"}', values: _x10 1x4 2x4 3x4 4x4 5}
      # All readers hang, so fetches first expire, and are then rejected.
      - {series: 'kafka_server_brokertopicmetrics_remotefetchrequests_total{instance="3",topic="hanging"}', values: 1+100x30}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchbytes_total{instance="3",topic="hanging"}', values: 1+100x10 1001x20}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchrequests_total{instance="3"}', values: 1+100x30}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchbytes_total{instance="3"}', values: 1+100x10 1001x20}
      - {series: 'kafka_server_delayedremotefetchmetrics_expires_total{instance="3"}', values: _x10 50 110x20}
    promql_expr_test:
      - eval_time: 14m
        expr: &ever count by (alertname, topic, instance) (max_over_time(ALERTS{alertstate="firing",alertname!~".*Absent"}[1h]))
        exp_samples: []
      - eval_time: 18m
        expr: &now count by (alertname, topic, instance) (ALERTS{alertstate="firing",alertname!~".*Absent"})
        exp_samples:
          - {labels: '{alertname="ShelfmarkTopicUnreadable",topic="denied"}', value: 1}
          - {labels: '{alertname="ShelfmarkTopicUnreadable",topic="slow"}', value: 1}
          - {labels: '{alertname="ShelfmarkTopicUnreadable",topic="very-slow"}', value: 1}
          - {labels: '{alertname="ShelfmarkTopicUnreadable",topic="hanging"}', value: 1}
      - eval_time: 30m
        expr: count by (alertname) (count_over_time(ALERTS{alertstate="firing",alertname!~".*Absent"}[690s]) == 12) / 4
        exp_samples:
          - {labels: '{alertname="ShelfmarkTopicUnreadable"}', value: 1}
      - eval_time: 30m
        expr: *ever
        exp_samples:
          - {labels: '{alertname="ShelfmarkTopicUnreadable",topic="denied"}', value: 1}
          - {labels: '{alertname="ShelfmarkTopicUnreadable",topic="slow"}', value: 1}
          - {labels: '{alertname="ShelfmarkTopicUnreadable",topic="very-slow"}', value: 1}
          - {labels: '{alertname="ShelfmarkTopicUnreadable",topic="hanging"}', value: 1}
  - name: hiccups and restarts page nobody
    interval: 1m
    input_series:
      # Errors from before the first scrape, and two bad minutes that each span two scrapes.
      - {series: 'kafka_server_brokertopicmetrics_remotefetcherrors_total{instance="1",topic="orders"}', values: 70x9 500 900x3 1400 1800x20}
      # One old error, and most scrapes fail.
      - {series: 'kafka_server_brokertopicmetrics_remotecopyerrors_total{instance="6",topic="orders"}', values: 1 stale _x5 1 stale _x5 1}
      # Three restarts in quick succession, each with errors until the metadata is loaded.
      - {series: 'kafka_server_brokertopicmetrics_remotefetcherrors_total{instance="2",topic="orders"}', values: _x10 40x2 90x2 60x20}
      - {series: 'process_start_time_seconds{instance="2"}', values: 0x9 590x2 770x2 950x20}
      # The bucket hangs for a minute, twice. On broker 4 the consumer gives up.
      - {series: 'kafka_server_delayedremotefetchmetrics_expires_total{instance="3"}', values: 0x9 60 110x3 170 220x20}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchrequests_total{instance="3"}', values: 0+120x35}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchbytes_total{instance="3"}', values: 0+120x35}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchrequests_total{instance="4",topic="orders"}', values: _x10 60 120x20}
      # A large backfill loses the odd fetch.
      - {series: 'kafka_server_delayedremotefetchmetrics_expires_total{instance="5"}', values: 0+20x35}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchrequests_total{instance="5"}', values: 0+6000x35}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchbytes_total{instance="5"}', values: 0+6000x35}
    promql_expr_test:
      - eval_time: 35m
        expr: *ever
        exp_samples: []
  - name: fetches that expire, beside healthy consumers and with slow retries
    interval: 1m
    input_series:
      - {series: 'kafka_server_delayedremotefetchmetrics_expires_total{instance="1"}', values: _x10 20+120x20}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchrequests_total{instance="1"}', values: 0+6000x30}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchbytes_total{instance="1"}', values: 0+6000x30}
      - {series: 'kafka_server_delayedremotefetchmetrics_expires_total{instance="2"}', values: _x10 1x1 2x1 3x1 4x1 5x1}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchrequests_total{instance="2"}', values: 0x9 1x1 2x1 3x1 4x1 5x1}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchbytes_total{instance="2"}', values: 0x9 1x1 2x1 3x1 4x1 5x1}
    promql_expr_test:
      - eval_time: 18m
        expr: *now
        exp_samples:
          - {labels: '{alertname="ShelfmarkRemoteFetchesExpire",instance="1"}', value: 1}
          - {labels: '{alertname="ShelfmarkRemoteFetchesExpire",instance="2"}', value: 1}
  - name: a stuck consumer whose fetches wait three seconds, beside ten healthy fetches a second
    interval: 1m
    input_series:
      - {series: 'kafka_server_delayedremotefetchmetrics_expires_total{instance="1"}', values: 0x10 20+20x10}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchrequests_total{instance="1"}', values: 0+620x20}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchbytes_total{instance="1"}', values: 0+999x20}
    promql_expr_test:
      - eval_time: 20m
        expr: *now
        exp_samples:
          - {labels: '{alertname="ShelfmarkRemoteFetchesExpire",instance="1"}', value: 1}
  - name: a hanging topic beside a readable one pages once, and a refused topic hides no slow bucket
    interval: 1m
    input_series:
      - {series: 'kafka_server_delayedremotefetchmetrics_expires_total{instance="1"}', values: 0x10 120+120x20}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchrequests_total{instance="1"}', values: 0+600x30}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchbytes_total{instance="1"}', values: 0+999x30}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchrequests_total{instance="1",topic="hanging"}', values: 5x10 125+120x20}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchbytes_total{instance="1",topic="hanging"}', values: 9x30}
      - {series: 'kafka_server_delayedremotefetchmetrics_expires_total{instance="2"}', values: 0x10 120+120x20}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchrequests_total{instance="2"}', values: 0+600x30}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchbytes_total{instance="2"}', values: 0+999x30}
      - {series: 'kafka_server_brokertopicmetrics_remotefetchrequests_total{instance="2",topic="denied"}', values: _x10 120+120x20}
      - {series: 'kafka_server_brokertopicmetrics_remotefetcherrors_total{instance="2",topic="denied"}', values: _x10 120+120x20}
    promql_expr_test:
      - eval_time: 30m
        expr: *ever
        exp_samples:
          - {labels: '{alertname="ShelfmarkTopicUnreadable",topic="hanging"}', value: 1}
          - {labels: '{alertname="ShelfmarkTopicUnreadable",topic="denied"}', value: 1}
          - {labels: '{alertname="ShelfmarkRemoteFetchesExpire",instance="2"}', value: 1}
  - name: a page lasts through a restart or a change of leader, and ends after the errors do
    interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{instance="1"}', values: 0x14 stale 950x24}
      - {series: 'kafka_server_brokertopicmetrics_remotefetcherrors_total{instance="1",topic="restarted"}', values: 1+100x14 stale 10+100x14 1410x9}
      - {series: 'kafka_server_brokertopicmetrics_remotefetcherrors_total{instance="1",topic="moved"}', values: 1+100x14 stale}
      - {series: 'kafka_server_brokertopicmetrics_remotefetcherrors_total{instance="2",topic="moved"}', values: _x16 10+100x14 1410x9}
    promql_expr_test:
      - eval_time: 30m
        expr: sum by (topic) (count_over_time(ALERTS{alertname="ShelfmarkTopicUnreadable"}[1170s]))
        exp_samples:
          - {labels: '{topic="restarted"}', value: 20}
          - {labels: '{topic="moved"}', value: 20}
      - eval_time: 40m
        expr: *now
        exp_samples: []
  - name: uploads and deletions page once, whoever reports them, until they are cured
    interval: 1m
    input_series:
      - {series: 'kafka_server_brokertopicmetrics_remotecopyerrors_total{instance="1",topic="refused"}', values: 2+2x15 32x15}
      - {series: 'kafka_server_brokertopicmetrics_remotedeleteerrors_total{instance="1",topic="refused"}', values: 2+2x15 32x15}
      - {series: 'shelfmark_upload_pending_seconds{instance="1",topic="refused",partition="0"}', values: 30+60x15 stale}
      - {series: 'shelfmark_findings{cluster="c",topic="refused",kind="STALLED_UPLOAD",severity="error"}', values: _x12 1x8 stale}
      - {series: 'kafka_server_brokertopicmetrics_remotedeleteerrors_total{instance="1",topic="kept"}', values: 2+2x15 32x15}
      - {series: 'shelfmark_upload_pending_seconds{instance="1",topic="hanging",partition="0"}', values: 30+60x15 stale}
      - {series: 'shelfmark_upload_pending_seconds{instance="1",topic="slow",partition="0"}', values: 30+60x6 30+60x6}
    promql_expr_test:
      - eval_time: 7m
        expr: *now
        exp_samples:
          - {labels: '{alertname="ShelfmarkTopicNotUploaded",topic="refused"}', value: 1}
          - {labels: '{alertname="ShelfmarkTopicDeletionsFail",topic="kept"}', value: 1}
      - eval_time: 25m
        expr: *ever
        exp_samples:
          - {labels: '{alertname="ShelfmarkTopicNotUploaded",topic="refused"}', value: 1}
          - {labels: '{alertname="ShelfmarkTopicDeletionsFail",topic="kept"}', value: 1}
          - {labels: '{alertname="ShelfmarkTopicNotUploaded",topic="hanging"}', value: 1}
      - eval_time: 25m
        expr: *now
        exp_samples: []
  - name: each outcome fires one alert
    interval: 1m
    input_series:
      - {series: 'shelfmark_findings{cluster="c",topic="a",kind="UNREADABLE_TOPIC",severity="loss"}', values: 1x20}
      - {series: 'shelfmark_findings{cluster="c",topic="b",kind="READ_TIMEOUT",severity="error"}', values: 1x20}
      - {series: 'shelfmark_findings{cluster="c",topic="c",kind="STALLED_UPLOAD",severity="error"}', values: 1x20}
      - {series: 'shelfmark_findings{cluster="c",topic="d",kind="STALLED_DELETION",severity="error"}', values: 1x20}
      - {series: 'shelfmark_findings{cluster="c",topic="e",kind="EXPIRED_TOO_EARLY",severity="loss"}', values: 1x20}
      - {series: 'shelfmark_findings{cluster="c",topic="f",kind="UPLOADS_BEHIND",severity="warning"}', values: 1x20}
      - {series: 'shelfmark_findings{cluster="c",topic="g",kind="OVERDUE_RETENTION",severity="warning"}', values: 1x20}
    promql_expr_test:
      - eval_time: 1m
        expr: *now
        exp_samples:
          - {labels: '{alertname="ShelfmarkTopicUnreadable",topic="a"}', value: 1}
          - {labels: '{alertname="ShelfmarkTopicUnreadable",topic="b"}', value: 1}
          - {labels: '{alertname="ShelfmarkTopicNotUploaded",topic="c"}', value: 1}
          - {labels: '{alertname="ShelfmarkTopicDeletionsFail",topic="d"}', value: 1}
          - {labels: '{alertname="ShelfmarkCheckFoundLoss",topic="e"}', value: 1}
          - {labels: '{alertname="ShelfmarkTopicBehind",topic="f"}', value: 1}
          - {labels: '{alertname="ShelfmarkTopicBehind",topic="g"}', value: 1}
      - eval_time: 20m
        expr: *ever
        exp_samples:
          - {labels: '{alertname="ShelfmarkTopicUnreadable",topic="a"}', value: 1}
          - {labels: '{alertname="ShelfmarkTopicUnreadable",topic="b"}', value: 1}
          - {labels: '{alertname="ShelfmarkTopicNotUploaded",topic="c"}', value: 1}
          - {labels: '{alertname="ShelfmarkTopicDeletionsFail",topic="d"}', value: 1}
          - {labels: '{alertname="ShelfmarkCheckFoundLoss",topic="e"}', value: 1}
          - {labels: '{alertname="ShelfmarkTopicBehind",topic="f"}', value: 1}
          - {labels: '{alertname="ShelfmarkTopicBehind",topic="g"}', value: 1}
  - name: losses and errors of any kind, beside findings that can wait and an error that only one round sees
    interval: 1m
    input_series:
      - series: shelfmark_findings{cluster="c",topic="orders",kind="DAMAGED_SEGMENT",severity="warning"}
        values: 1x10
      - series: shelfmark_findings{cluster="c",topic="orders",kind="GAP",severity="loss"}
        values: _ _ 1x10
      - series: shelfmark_findings{cluster="c",topic="orders",kind="SEGMENT_NOT_DECRYPTED",severity="loss"}
        values: _ _ 1x10
      - series: shelfmark_findings{cluster="c",topic="",kind="BROKER_NOT_TIERING",severity="error"}
        values: _ _ 1x10
      - series: shelfmark_findings{cluster="c",topic="orders",kind="QUARANTINED",severity="error"}
        values: _ _ 1x4 stale
    alert_rule_test:
      - {eval_time: 1m, alertname: ShelfmarkCheckFoundLoss, exp_alerts: []}
      - eval_time: 3m
        alertname: ShelfmarkCheckFoundLoss
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, topic: orders, kind: GAP}
            exp_annotations:
              summary: "Topic orders in cluster c: some tiered offsets are in no segment (GAP)"
              description: "The monitor's log has an example. 'shelfmark check --only GAP' with the same brokers and bucket names the offsets and the next step. Do not wait: retention may delete the last copy."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/findings.md#gap"
          - exp_labels: {severity: critical, cluster: c, topic: orders, kind: SEGMENT_NOT_DECRYPTED}
            exp_annotations:
              summary: "Topic orders in cluster c: some tiered records cannot be read (SEGMENT_NOT_DECRYPTED)"
              description: "The monitor's log has an example. 'shelfmark check --only SEGMENT_NOT_DECRYPTED' with the same brokers and bucket names the offsets and the next step. Do not wait: retention may delete the last copy."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/findings.md#segment_not_decrypted"
      - {eval_time: 7m, alertname: ShelfmarkCheckFoundError, exp_alerts: []}
      - eval_time: 8m
        alertname: ShelfmarkCheckFoundError
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, kind: BROKER_NOT_TIERING}
            exp_annotations:
              summary: "Cluster c: a broker tiers nothing (BROKER_NOT_TIERING)"
              description: "The monitor's log has an example. 'shelfmark check --only BROKER_NOT_TIERING' with the same brokers and bucket names the broker or partition, and the next step."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/findings.md#broker_not_tiering"
  - name: an earlier log, which has two possible causes
    interval: 1m
    input_series:
      - series: shelfmark_findings{cluster="c",topic="orders",kind="EARLIER_LOG",severity="loss"}
        values: 9x5
    alert_rule_test:
      - eval_time: 2m
        alertname: ShelfmarkCheckFoundLoss
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, topic: orders, kind: EARLIER_LOG}
            exp_annotations:
              summary: "Topic orders in cluster c: lost disks or an unclean election have left tiered records outside the log, so suspend retention now if you need them (EARLIER_LOG)"
              description: "The monitor's log has an example. 'shelfmark check --only EARLIER_LOG' with the same brokers and bucket names the offsets and the next step. Do not wait: retention may delete the last copy."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/findings.md#earlier_log"
  - name: a late follower that is elected, and a slow join that one round has seen
    interval: 1m
    input_series:
      - series: shelfmark_findings{cluster="c",topic="orders",kind="LATE_REPLICA",severity="error"}
        values: 1x9 stale
      - series: shelfmark_findings{cluster="c",topic="orders",kind="LATE_REPLICA",severity="loss"}
        values: _x10 1x10
      - series: shelfmark_findings{cluster="c",topic="payments",kind="LATE_REPLICA",severity="error"}
        values: 1x4 stale
    alert_rule_test:
      - {eval_time: 5m, alertname: ShelfmarkLateReplica, exp_alerts: []}
      - eval_time: 6m
        alertname: ShelfmarkLateReplica
        exp_alerts: &late_replica
          - exp_labels: {severity: critical, cluster: c, topic: orders}
            exp_annotations:
              summary: "Topic orders in cluster c: a replica is late, and can lose tiered records when it leads"
              description: "Restart no broker. 'shelfmark replicas' names the replicas, and 'shelfmark replicas --cure' replaces them."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/findings.md#late_replica"
      - {eval_time: 11m, alertname: ShelfmarkLateReplica, exp_alerts: *late_replica}
      - {eval_time: 8m, alertname: ShelfmarkCheckFoundError, exp_alerts: []}
      - {eval_time: 15m, alertname: ShelfmarkCheckFoundLoss, exp_alerts: []}
  - name: a safeguard that stays off, and a partition that has no leader for two rounds
    interval: 1m
    input_series:
      - series: shelfmark_findings{cluster="c",topic="",kind="SAFEGUARD_OFF",severity="warning"}
        values: 1x20
      - series: shelfmark_findings{cluster="c",topic="",kind="NOT_EXAMINED",severity="warning"}
        values: _x6 1x9 stale
    alert_rule_test:
      - eval_time: 15m
        alertname: ShelfmarkCheckFoundRisk
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, kind: SAFEGUARD_OFF}
            exp_annotations:
              summary: "Cluster c: a safeguard is off (SAFEGUARD_OFF)"
              description: "The monitor's log has an example. 'shelfmark check --only SAFEGUARD_OFF' with the same brokers and bucket names the cause and the next step."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/findings.md#safeguard_off"
  - name: a cure that has stopped, and one that finishes within the delay
    interval: 1m
    input_series:
      - series: shelfmark_findings{cluster="c",topic="orders",kind="UNFINISHED_CURE",severity="warning"}
        values: 1x20
      - series: shelfmark_findings{cluster="c",topic="payments",kind="UNFINISHED_CURE",severity="warning"}
        values: 1x9 stale
    alert_rule_test:
      - {eval_time: 14m, alertname: ShelfmarkCheckFoundRisk, exp_alerts: []}
      - eval_time: 15m
        alertname: ShelfmarkCheckFoundRisk
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, topic: orders, kind: UNFINISHED_CURE}
            exp_annotations:
              summary: "Topic orders in cluster c: a partition may be one replica short, because a cure has stopped or is still running (UNFINISHED_CURE)"
              description: "The monitor's log has an example. 'shelfmark check --only UNFINISHED_CURE' with the same brokers and bucket names the cause and the next step."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/findings.md#unfinished_cure"
  - name: leaked objects and overdue purges, but not an unfinished upload
    interval: 1m
    input_series:
      - series: shelfmark_findings{cluster="c",topic="orders",kind="ORPHAN",severity="warning"}
        values: 3x20
      - series: shelfmark_findings{cluster="c",topic="orders",kind="INCOMPLETE_ROW",severity="warning"}
        values: 1x20
      - series: shelfmark_findings{cluster="c",topic="orders",kind="PURGE_BACKLOG",severity="warning"}
        values: 1x20
      - series: shelfmark_findings{cluster="c",topic="payments",kind="PURGE_BACKLOG",severity="warning"}
        values: 1x20
    alert_rule_test:
      - {eval_time: 14m, alertname: ShelfmarkCheckFoundLeak, exp_alerts: []}
      - eval_time: 15m
        alertname: ShelfmarkCheckFoundLeak
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, topic: orders, kind: ORPHAN}
            exp_annotations:
              summary: "Topic orders in cluster c: the bucket has objects that Kafka will never delete (ORPHAN)"
              description: "You pay for these objects. 'shelfmark check --only ORPHAN' with the bucket names them, and the next step."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/findings.md#orphan"
      - eval_time: 15m
        alertname: ShelfmarkCheckFoundRisk
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, kind: PURGE_BACKLOG}
            exp_annotations:
              summary: "Cluster c: rows of deleted segments are not purged (PURGE_BACKLOG)"
              description: "The monitor's log has an example. 'shelfmark check --only PURGE_BACKLOG' with the same brokers and bucket names the cause and the next step."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/findings.md#purge_backlog"
  - name: rounds that stop, a monitor that keeps crashing, and one that was replaced
    interval: 1m
    input_series:
      - series: shelfmark_monitor_last_success_timestamp_seconds{instance="stuck",scope="round"}
        values: 0+60x10 600x40
      - series: shelfmark_monitor_last_success_timestamp_seconds{instance="crashing",scope="round"}
        values: 0 stale _x3 0 stale _x3 0 stale _x3 0 stale _x3 0 stale _x3 0 stale _x3 0 stale _x3 0 stale _x3 0 stale _x3 0 stale _x3
      - series: shelfmark_monitor_last_success_timestamp_seconds{instance="replaced",scope="round"}
        values: 0+60x10 stale
      - series: shelfmark_monitor_last_success_timestamp_seconds{instance="new",scope="round"}
        values: _x11 0 0 780+60x40
    alert_rule_test:
      - {eval_time: 25m, alertname: ShelfmarkMonitorFails, exp_alerts: []}
      - eval_time: 27m
        alertname: ShelfmarkMonitorFails
        exp_alerts:
          - exp_labels: {severity: warning, instance: crashing, scope: round}
            exp_annotations:
              summary: "The monitor at crashing completes no rounds, so new problems go unnoticed"
              description: "The monitor's log says whether the database or the brokers do not answer."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkmonitorfails"
      - eval_time: 37m
        alertname: ShelfmarkMonitorFails
        exp_alerts:
          - exp_labels: {severity: warning, instance: crashing, scope: round}
            exp_annotations:
              summary: "The monitor at crashing completes no rounds, so new problems go unnoticed"
              description: "The monitor's log says whether the database or the brokers do not answer."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkmonitorfails"
          - exp_labels: {severity: warning, instance: stuck, scope: round}
            exp_annotations:
              summary: "The monitor at stuck completes no rounds, so new problems go unnoticed"
              description: "The monitor's log says whether the database or the brokers do not answer."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkmonitorfails"
  - name: a full check that fails, one that hangs, and a first one that takes hours
    interval: 5m
    input_series:
      - series: shelfmark_monitor_success{instance="failing",scope="full"}
        values: 1x300 0x30
      - series: shelfmark_monitor_last_success_timestamp_seconds{instance="hanging",scope="full"}
        values: 0x330
      - series: shelfmark_monitor_start_timestamp_seconds{instance="hanging"}
        values: 0x330
      - series: shelfmark_monitor_last_success_timestamp_seconds{instance="new",scope="full"}
        values: _x240 0x90
      - series: shelfmark_monitor_start_timestamp_seconds{instance="new"}
        values: _x240 72000x90
    alert_rule_test:
      - {eval_time: 25h20m, alertname: ShelfmarkFullCheckFails, exp_alerts: []}
      - eval_time: 26h
        alertname: ShelfmarkFullCheckFails
        exp_alerts:
          - exp_labels: {severity: warning, instance: failing, scope: full}
            exp_annotations:
              summary: "The monitor at failing completes no full check, so gaps and lost objects may go unnoticed"
              description: "The monitor's log says why. Often the credentials for the bucket have expired."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkfullcheckfails"
      - eval_time: 27h
        alertname: ShelfmarkFullCheckFails
        exp_alerts:
          - exp_labels: {severity: warning, instance: failing, scope: full}
            exp_annotations:
              summary: "The monitor at failing completes no full check, so gaps and lost objects may go unnoticed"
              description: "The monitor's log says why. Often the credentials for the bucket have expired."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkfullcheckfails"
          - exp_labels: {severity: warning, instance: hanging, scope: full}
            exp_annotations:
              summary: "The monitor at hanging completes no full check, so gaps and lost objects may go unnoticed"
              description: "The monitor's log says why. Often the credentials for the bucket have expired."
              runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkfullcheckfails"
