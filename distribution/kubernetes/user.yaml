# The command's login, for a listener that needs one. Strimzi keeps it in the Secret shelfmark, which the pods mount.
apiVersion: kafka.strimzi.io/v1
kind: KafkaUser
metadata:
  name: shelfmark
  labels:
    strimzi.io/cluster: my-cluster
spec:
  authentication:
    # For mutual TLS, the type is tls.
    type: scram-sha-512
  # Uncomment these ACLs only if your cluster denies by default. If the brokers have allow.everyone.if.no.acl.found=true,
  # they would shut out your applications, and can lose tiered records, so follow docs/guides/acls.md instead.
  # Only the Jobs need Write, Delete and Create.
  #authorization:
  #  type: simple
  #  acls:
  #    - resource: {type: cluster}
  #      operations: [Describe, DescribeConfigs]
  #    - resource: {type: topic, name: "*"}
  #      operations: [Describe, DescribeConfigs]
  #    - resource: {type: topic, name: __remote_log_metadata}
  #      operations: [Read, Write, Delete, Create]
