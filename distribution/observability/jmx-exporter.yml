# For Prometheus' JMX exporter, as a Java agent of the broker:
#   KAFKA_OPTS="$KAFKA_OPTS -javaagent:/opt/jmx_prometheus_javaagent.jar=9404:/opt/shelfmark-observability/jmx-exporter.yml"
# If you already have such a file, follow docs/reference/metrics.md#add-the-rules-to-your-own-exporter, because copying these lines can hide or
# rename your other metrics. For example, a file that had no rules needs a last rule with the pattern ".*".
lowercaseOutputName: true
includeObjectNames:
  - "dev.shelfmark:type=catalogue,*"
  - "dev.shelfmark:type=partitions,*"
  - "kafka.server:type=BrokerTopicMetrics,name=Remote*ErrorsPerSec,*"
  - "kafka.server:type=BrokerTopicMetrics,name=RemoteFetch*PerSec,*"
  - "kafka.server:type=DelayedRemoteFetchMetrics,*"
rules:
  # Kafka's own counters, with the same names as in the examples of Strimzi
  - pattern: 'kafka.server<type=BrokerTopicMetrics, name=(Remote\w+)PerSec, topic=(.+)><>Count'
    name: kafka_server_brokertopicmetrics_$1_total
    type: COUNTER
    labels: {topic: "$2"}
  - pattern: 'kafka.server<type=(BrokerTopicMetrics|DelayedRemoteFetchMetrics), name=(Remote\w+|Expires)PerSec><>Count'
    name: kafka_server_$1_$2_total
    type: COUNTER
  # Partitions that the broker leads
  - pattern: "dev.shelfmark<type=partitions, broker=(.+), key=(.+)><>RemoteBytes"
    name: shelfmark_leader_remote_size_bytes
    type: GAUGE
    labels: {broker: "$1", topic: "$2"}
  - pattern: "dev.shelfmark<type=partitions, broker=(.+), key=(.+)-([0-9]+)><>UploadPendingSeconds"
    name: shelfmark_upload_pending_seconds
    type: GAUGE
    labels: {broker: "$1", topic: "$2", partition: "$3"}
  # Counters
  - pattern: "dev.shelfmark<type=catalogue, broker=(.+), operation=(.+), reason=(.+)><>([^:]+)-total"
    name: shelfmark_$4_total
    type: COUNTER
    labels: {broker: "$1", operation: "$2", reason: "$3"}
  - pattern: "dev.shelfmark<type=catalogue, broker=(.+), operation=(.+)><>([^:]+)-total"
    name: shelfmark_$3_total
    type: COUNTER
    labels: {broker: "$1", operation: "$2"}
  - pattern: "dev.shelfmark<type=catalogue, broker=(.+), kind=(.+)><>([^:]+)-total"
    name: shelfmark_$3_total
    type: COUNTER
    labels: {broker: "$1", kind: "$2"}
  - pattern: "dev.shelfmark<type=catalogue, broker=([^,>]+)><>([^:]+)-total"
    name: shelfmark_$2_total
    type: COUNTER
    labels: {broker: "$1"}
  # Values of now
  - pattern: "dev.shelfmark<type=catalogue, broker=(.+), operation=(.+)><>([^:]+)"
    name: shelfmark_$3
    type: GAUGE
    labels: {broker: "$1", operation: "$2"}
  - pattern: "dev.shelfmark<type=catalogue, broker=([^,>]+)><>([^:]+)"
    name: shelfmark_$2
    type: GAUGE
    labels: {broker: "$1"}
