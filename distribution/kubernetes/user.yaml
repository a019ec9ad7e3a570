# WARNING: read docs/guides/acls.md before you apply this file. Its ACLs are for a cluster that denies by default. If the
# brokers have allow.everyone.if.no.acl.found=true, they shut out your applications, and can lose tiered records. On such a
# cluster, list only the patterns that already have an ACL, or remove the section "authorization" if there are none.
#
# The command's login, for a listener that needs one. Strimzi keeps it in the Secret shelfmark, which the pods mount.
# Only the Jobs need Write, Delete and Create. If the cluster has no authorization, remove that section.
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
  authorization:
    type: simple
    acls:
      - resource: {type: cluster}
        operations: [Describe, DescribeConfigs]
      - resource: {type: topic, name: "*"}
        operations: [Describe, DescribeConfigs]
      - resource: {type: topic, name: __remote_log_metadata}
        operations: [Read, Write, Delete, Create]
