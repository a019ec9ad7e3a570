# Alerts for Kafka's tiered storage. docs/guides/monitoring.md shows how to load them, and each alert links to its first step.
groups:
  # These work with or without the plugin. They need 'shelfmark monitor', and Kafka's own counters from the JMX exporter.
  - name: shelfmark-monitor
    rules:
      # Looking back keeps a counter from seeming new after a failed scrape.
      - record: shelfmark:remote_errors
        expr: >-
          label_replace(
            last_over_time({__name__=~"kafka_server_brokertopicmetrics_remote(fetch|copy|delete)errors_total",topic!=""}[10m]),
            "operation", "$1", "__name__", ".*remote(.+)errors_total")
      # An operation on a topic keeps failing if a broker has run for seven minutes, and in that time
      # - it has never been free of errors for three minutes, or
      # - it was asked to fetch, early and late, and has not read a byte. Kafka counts no error when all its readers hang.
      # From then on, any broker's errors keep it failing, so that a restart or a new leader does not page again.
      # A topic's counter only appears with its first event, which increase() would miss.
      - record: shelfmark:keeps_failing
        expr: >-
          (
            min_over_time((shelfmark:remote_errors != bool shelfmark:remote_errors offset 3m or shelfmark:remote_errors > bool 0)[7m:15s]) == 1
            and shelfmark:remote_errors offset 7m
            or label_replace(
              kafka_server_brokertopicmetrics_remotefetchrequests_total{topic!=""} > kafka_server_brokertopicmetrics_remotefetchrequests_total offset 1m
              and kafka_server_brokertopicmetrics_remotefetchrequests_total offset 4m
              unless kafka_server_brokertopicmetrics_remotefetchrequests_total offset 4m == kafka_server_brokertopicmetrics_remotefetchrequests_total offset 7m
              unless (
                kafka_server_brokertopicmetrics_remotefetchbytes_total
                unless kafka_server_brokertopicmetrics_remotefetchbytes_total == kafka_server_brokertopicmetrics_remotefetchbytes_total offset 7m
              ),
              "operation", "fetch", "", "")
          )
          unless ignoring (topic, operation) changes(process_start_time_seconds[7m]) > 0
          or (shelfmark:remote_errors > 0 unless shelfmark:remote_errors == shelfmark:remote_errors offset 3m)
          and on (namespace, topic, operation) last_over_time(shelfmark:keeps_failing[5m])
      # The next three rules join what the brokers and the monitor report, so that a topic pages once. Both have already waited.
      # Brokers do not export their cluster's id, so the label "namespace" tells clusters apart.
      - alert: ShelfmarkTopicUnreadable
        expr: >-
          group by (namespace, topic) (
            max_over_time(shelfmark:keeps_failing{operation="fetch"}[5m])
            or max_over_time(shelfmark_findings{kind=~"UNREADABLE_TOPIC|READ_TIMEOUT"}[2m]))
        labels: {severity: critical}
        annotations:
          summary: "Topic {{ $labels.topic }}: consumers cannot read its tiered records"
          description: "Consumers' fetches or the monitor's probes keep failing or hanging, and the leader's log has the storage's error. Alternatively, the log start offset has expired or has no leader epoch, for which 'shelfmark check' prints the cure."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/findings.md#unreadable_topic"
      - alert: ShelfmarkTopicNotUploaded
        expr: >-
          group by (namespace, topic) (
            max_over_time(shelfmark:keeps_failing{operation="copy"}[2m])
            or max_over_time(shelfmark_findings{kind="STALLED_UPLOAD"}[2m])
            or shelfmark_upload_pending_seconds > 600)
        labels: {severity: critical}
        annotations:
          summary: "Topic {{ $labels.topic }}: uploads fail or have stopped, so the brokers' disks fill up"
          description: "'shelfmark explain {{ $labels.topic }}' names the broker or the transaction."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/findings.md#stalled_upload"
      - alert: ShelfmarkTopicDeletionsFail
        # Kafka tries to delete what a failed upload has left, which often fails for the same reason.
        expr: >-
          group by (namespace, topic) (
            max_over_time(shelfmark:keeps_failing{operation="delete"}[2m])
            unless ignoring (operation) max_over_time(shelfmark:keeps_failing{operation="copy"}[5m])
            or max_over_time(shelfmark_findings{kind="STALLED_DELETION"}[2m]))
        labels: {severity: critical}
        annotations:
          summary: "Topic {{ $labels.topic }}: expired segments cannot be deleted"
          description: "With Kafka's own manager, first set retention.bytes=-1, and watch the disks. Then look for the storage's error in the leader's log."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/findings.md#stalled_deletion"
      - alert: ShelfmarkRemoteFetchesExpire
        # A stuck consumer loses two fetches a second, one in three seconds with the wait that we advise, or a large share if it retries slowly.
        # If no read of the broker or of a busy topic ends at all, the topic's alert fires instead.
        expr: >-
          (
            rate(kafka_server_delayedremotefetchmetrics_expires_total[3m]) > 1
            or (rate(kafka_server_delayedremotefetchmetrics_expires_total[3m]) > 0.25) > 0.02 * rate(kafka_server_brokertopicmetrics_remotefetchrequests_total[3m])
            or rate(kafka_server_delayedremotefetchmetrics_expires_total[4m]) > 0.1 * rate(kafka_server_brokertopicmetrics_remotefetchrequests_total[4m])
          )
          and rate(kafka_server_brokertopicmetrics_remotefetchbytes_total[4m]) > 0
          unless (rate(kafka_server_delayedremotefetchmetrics_expires_total[2m]) == 0 and rate(kafka_server_brokertopicmetrics_remotefetchrequests_total[2m]) > 0)
          unless ignoring (topic) (
            rate(kafka_server_brokertopicmetrics_remotefetchrequests_total[4m]) > 0.25
            unless rate(kafka_server_brokertopicmetrics_remotefetchbytes_total[4m]) > 0
            unless rate(kafka_server_brokertopicmetrics_remotefetcherrors_total[4m]) > 0
          )
        for: 6m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.instance }}: remote fetches keep expiring, so a consumer may be stuck"
          description: "Raise remote.fetch.max.wait.ms on the brokers, for example to 3000, and turn on the storage plugin's cache."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkremotefetchesexpire"
      - alert: ShelfmarkTopicBehind
        expr: shelfmark_findings{kind=~"UPLOADS_BEHIND|OVERDUE_RETENTION"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            Topic {{ $labels.topic }} in cluster {{ $labels.cluster }}:
            {{ if eq $labels.kind "UPLOADS_BEHIND" }}uploads do not keep up{{ else }}records are kept for longer than its retention allows{{ end }}
          description: "The monitor's log says why, for example because of the copy quota or a timestamp in the future."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/findings.md#{{ $labels.kind | toLower }}"
      - alert: ShelfmarkLateReplica
        # Two rounds must agree, because one may fall into a slow join. An election changes the severity, but not the alert.
        expr: group by (namespace, cluster, topic) (shelfmark_findings{kind="LATE_REPLICA"} > 0)
        for: 6m
        labels: {severity: critical}
        annotations:
          summary: "Topic {{ $labels.topic }} in cluster {{ $labels.cluster }}: a replica is late, and can lose tiered records when it leads"
          description: "Restart no broker. 'shelfmark replicas' names the replicas, and 'shelfmark replicas --cure' replaces them."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/findings.md#late_replica"
      # The next two rules select by severity, so that every other serious finding fires an alert too, whatever its kind.
      - alert: ShelfmarkCheckFoundLoss
        expr: shelfmark_findings{severity="loss",kind!~"UNREADABLE_TOPIC|LATE_REPLICA"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ with $labels.topic }}Topic {{ . }} in cluster{{ else }}Cluster{{ end }} {{ $labels.cluster }}:
            {{ if eq $labels.kind "MISSING_OBJECT" }}objects are missing from the bucket
            {{- else if eq $labels.kind "EXPIRED_TOO_EARLY" }}Kafka is giving up records, so set retention.bytes=-1 now, and watch the disks
            {{- else if eq $labels.kind "GAP" }}some tiered offsets are in no segment
            {{- else if eq $labels.kind "ONLY_LOCAL" }}records that count as tiered are only on the brokers' disks
            {{- else if eq $labels.kind "EARLIER_LOG" }}lost disks or an unclean election have left tiered records outside the log, so suspend retention now if you need them
            {{- else if eq $labels.kind "OUTSIDE_LOG" }}the brokers' disks have lost records that were tiered
            {{- else }}some tiered records cannot be read{{ end }} ({{ $labels.kind }})
          description: "The monitor's log has an example. 'shelfmark check --only {{ $labels.kind }}' with the same brokers and bucket names the offsets and the next step. Do not wait: retention may delete the last copy."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/findings.md#{{ $labels.kind | toLower }}"
      - alert: ShelfmarkCheckFoundError
        # Two rounds must agree, because one round may fall into the few seconds of a cutover or a restart.
        expr: shelfmark_findings{severity="error",kind!~"LATE_REPLICA|READ_TIMEOUT|STALLED_UPLOAD|STALLED_DELETION"} > 0
        for: 6m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ with $labels.topic }}Topic {{ . }} in cluster{{ else }}Cluster{{ end }} {{ $labels.cluster }}:
            {{ if eq $labels.kind "CLUSTER_PAUSED" }}tiered storage is paused on all brokers
            {{- else if eq $labels.kind "BROKER_NOT_TIERING" }}a broker tiers nothing
            {{- else if eq $labels.kind "FOREIGN_BROKER" }}a broker of another cluster uses the catalogue
            {{- else if eq $labels.kind "UPLOADS_NOT_IN_BUCKET" }}a broker's uploads do not arrive in the bucket
            {{- else if eq $labels.kind "SAFEGUARD_OFF" }}a safeguard against losing records is off
            {{- else if eq $labels.kind "QUARANTINED" }}a partition is quarantined
            {{- else if eq $labels.kind "EMPTY_CLEANUP_POLICY" }}Kafka deletes segments although cleanup.policy is empty
            {{- else }}the segments' metadata or indexes are wrong{{ end }} ({{ $labels.kind }})
          description: "The monitor's log has an example. 'shelfmark check --only {{ $labels.kind }}' with the same brokers and bucket names the broker or partition, and the next step."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/findings.md#{{ $labels.kind | toLower }}"
      - alert: ShelfmarkCheckFoundRisk
        # During a rolling restart, a partition may lack a leader and so cannot be examined. The delay lets that pass.
        expr: >-
          shelfmark_findings{severity="warning",kind=~"SAFEGUARD_OFF|STALE_OFFSETS|UNFINISHED_CURE|NOT_EXAMINED"} > 0
          or max without (topic) (shelfmark_findings{kind="PURGE_BACKLOG"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ with $labels.topic }}Topic {{ . }} in cluster{{ else }}Cluster{{ end }} {{ $labels.cluster }}:
            {{ if eq $labels.kind "SAFEGUARD_OFF" }}a safeguard is off
            {{- else if eq $labels.kind "STALE_OFFSETS" }}turning tiering on again would lose records
            {{- else if eq $labels.kind "UNFINISHED_CURE" }}a partition may be one replica short, because a cure has stopped or is still running
            {{- else if eq $labels.kind "PURGE_BACKLOG" }}rows of deleted segments are not purged
            {{- else }}the monitor cannot see everything{{ end }} ({{ $labels.kind }})
          description: "The monitor's log has an example. 'shelfmark check --only {{ $labels.kind }}' with the same brokers and bucket names the cause and the next step."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/findings.md#{{ $labels.kind | toLower }}"
      - alert: ShelfmarkCheckFoundLeak
        expr: shelfmark_findings{kind=~"ORPHAN|POSSIBLE_LAST_COPY|LEFTOVER_SEGMENT|OBJECT_OF_UNKNOWN_TOPIC"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.topic }}Topic {{ . }} in cluster{{ else }}Cluster{{ end }} {{ $labels.cluster }}: the bucket has objects that Kafka will never delete ({{ $labels.kind }})"
          description: "You pay for these objects. 'shelfmark check --only {{ $labels.kind }}' with the bucket names them, and the next step."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/findings.md#{{ $labels.kind | toLower }}"
      - alert: ShelfmarkKafkaMetricsAbsent
        expr: absent(kafka_server_brokertopicmetrics_remotefetcherrors_total)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "No broker exports Kafka's counters of remote fetches, so a stuck consumer may go unnoticed"
          description: "Run Prometheus' JMX exporter with this release's jmx-exporter.yml."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkbrokermetricsabsent"
      - alert: ShelfmarkMonitorAbsent
        expr: absent(shelfmark_monitor_start_timestamp_seconds)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus has no metrics from 'shelfmark monitor', so lost data may go unnoticed"
          description: "Start 'shelfmark monitor', and let Prometheus scrape it. It listens only on loopback unless you give it --listen."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkmonitorabsent"
      - alert: ShelfmarkMonitorFails
        # Looking back bridges the gaps of a monitor that keeps crashing. Raise the limit if you raise --interval.
        expr: time() - max_over_time(shelfmark_monitor_last_success_timestamp_seconds{scope="round"}[10m]) > 600
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The monitor at {{ $labels.instance }} completes no rounds, so new problems go unnoticed"
          description: "The monitor's log says whether the database or the brokers do not answer."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkmonitorfails"
      - alert: ShelfmarkFullCheckFails
        expr: >-
          shelfmark_monitor_success{scope="full"} == 0
          or (
            time() - shelfmark_monitor_last_success_timestamp_seconds{scope="full"} > 26 * 3600
            and ignoring (scope) time() - shelfmark_monitor_start_timestamp_seconds > 26 * 3600
          )
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The monitor at {{ $labels.instance }} completes no full check, so gaps and lost objects may go unnoticed"
          description: "The monitor's log says why. Often the credentials for the bucket have expired."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkfullcheckfails"
  # These need the plugin and the JMX exporter. Remove this group if the brokers run Kafka's own manager. A counter only appears with its
  # first event, so the rules also treat a new series as an increase.
  - name: shelfmark
    rules:
      - alert: ShelfmarkBrokerMetricsAbsent
        expr: absent(shelfmark_ready)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "No broker exports Shelfmark's metrics, so the alerts about brokers cannot fire"
          description: "Run Prometheus' JMX exporter with the rules of jmx-exporter.yml. Strimzi's Metrics Reporter does not export these metrics."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkbrokermetricsabsent"
      - alert: ShelfmarkNotReady
        # Until the cutover of a migration, a broker serves from Kafka's topic.
        expr: shelfmark_ready == 0 unless shelfmark_bridge_source_of_truth == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.broker }}: the catalogue does not answer"
          description: "Nothing is uploaded, and tiered data is read at most from memory. The broker's log names the reason after 'the database cannot be reached' or 'the catalogue is not ready', whichever is later."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarknotready"
      - alert: ShelfmarkJournalNotWritable
        expr: shelfmark_journal_writable == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.broker }} cannot write its journal"
          description: "If the broker stops and the database then loses commits, records can be lost. Its log names the file and the cause."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkjournalnotwritable"
      - alert: ShelfmarkPartitionsQuarantined
        expr: shelfmark_quarantined_partitions > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.broker }} has quarantined {{ $value }} partitions"
          description: "Their tiered data cannot be read, and their uploads wait. 'shelfmark state' names them, and 'shelfmark repair' opens them."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkpartitionsquarantined"
      - alert: ShelfmarkCacheTooSmall
        # A broker leads more partitions than usual while another one restarts.
        expr: shelfmark_cache_demand_ratio > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }}: the cache is too small"
          description: "The broker reads whole partitions from the database again and again. Raise cache.max.segments to the value in its log."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkcachetoosmall"
      - alert: ShelfmarkStaleAnswers
        # Each answer counts for only a minute, so that a restart of the database has passed before the alert would fire.
        expr: >-
          shelfmark_outage_answers_total > shelfmark_outage_answers_total offset 1m
          or (shelfmark_outage_answers_total unless shelfmark_outage_answers_total offset 1m) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} answers from memory because the database is away"
          description: "Uploads wait. Do not restart the broker or move its leaders, because their tiered data could then not be read."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkstaleanswers"
      - alert: ShelfmarkWritesQueue
        expr: min_over_time(shelfmark_waiting_writes[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }}: the queue of writes does not empty"
          description: "The database is slow; see shelfmark_store_request_latency_p99_seconds."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkwritesqueue"
      - alert: ShelfmarkCallsFail
        # This only warns, because the topics that suffer have alerts of their own.
        expr: >-
          group without (operation) (
            increase(shelfmark_call_failures_total[3m]) > 0
            or (shelfmark_call_failures_total unless shelfmark_call_failures_total offset 3m) > 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }}: Kafka's calls to the plugin fail"
          description: "The broker's log has the cause. Kafka tries again, while uploads, deletions or consumers wait."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkcallsfail"
      - alert: ShelfmarkCommitConflicts
        expr: increase(shelfmark_commit_conflicts_total[15m]) > 10
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} keeps losing commits to another writer"
          description: "Two brokers write one partition, and this broker may be the healthy one. Find the stale leader, which has lost touch with its controller, and stop that broker, because it can delete segments that the new leader needs."
          runbook_url: "https://github.com/shelfmark/shelfmark/blob/main/docs/reference/metrics.md#shelfmarkcommitconflicts"
