# For the Prometheus Operator: scrapes the pod of check.yaml, and adds Shelfmark's alerts. The labels suit the Prometheus of
# Strimzi's examples, so change them to what your podMonitorSelector and ruleSelector expect.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: shelfmark-check
  labels: {app: strimzi}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: shelfmark-check}
  podMetricsEndpoints:
    - port: metrics
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: shelfmark
  labels: {app: strimzi, role: alert-rules}
# In a release, the rules of distribution/observability/prometheus-alerts.yml follow here.
spec:
