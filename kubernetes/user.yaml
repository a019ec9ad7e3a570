# The command's login, for a cluster with SCRAM and ACLs. Only the Jobs need Write, Delete and Create.
apiVersion: kafka.strimzi.io/v1
kind: KafkaUser
metadata:
  name: shelfmark
  labels:
    strimzi.io/cluster: my-cluster
spec:
  authentication:
    type: scram-sha-512
  authorization:
    type: simple
    acls:
      - resource: {type: cluster}
        operations: [Describe, DescribeConfigs]
      - resource: {type: topic, name: "*"}
        operations: [Describe, DescribeConfigs]
      - resource: {type: topic, name: __remote_log_metadata}
        operations: [Read, Write, Delete, Create]
