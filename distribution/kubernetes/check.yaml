# Runs 'shelfmark monitor', which watches the cluster's tiered storage and offers its findings to Prometheus.
# monitoring.yaml tells the Prometheus Operator about it.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shelfmark-check
spec:
  replicas: 1
  # Two monitors would send twice the probes, and fire each alert twice.
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: shelfmark-check}
  template:
    metadata:
      labels: {app.kubernetes.io/name: shelfmark-check}
    spec:
      serviceAccountName: shelfmark-check
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: monitor
          image: registry.example.com/shelfmark:VERSION
          args: [monitor, --listen, "0.0.0.0:9468"]
          env:
            - {name: SHELFMARK_CONFIG, value: /etc/shelfmark/shelfmark.properties}
          ports:
            - {name: metrics, containerPort: 9468}
          # This asks only whether the process lives, because a restart does not help against an outage of the database or the brokers.
          livenessProbe:
            httpGet: {path: /-/healthy, port: metrics}
            periodSeconds: 30
            timeoutSeconds: 10
            failureThreshold: 10
          resources:
            requests: {cpu: 100m, memory: 512Mi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/shelfmark, readOnly: true}
            - {name: login, mountPath: /mnt/shelfmark-login, readOnly: true}
            - {name: shelfmark-broker, mountPath: /mnt/shelfmark-broker, readOnly: true}
            - {name: kafka-ca, mountPath: /mnt/kafka-ca, readOnly: true}
            - {name: kafka-user, mountPath: /mnt/kafka-user, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: config, secret: {secretName: shelfmark-command}}
        - {name: login, secret: {secretName: shelfmark-auditor}}
        # The monitor needs the database's address and certificate from this Secret, but not the brokers' password.
        - name: shelfmark-broker
          secret:
            secretName: shelfmark-broker
            optional: true
            items: [{key: url, path: url}, {key: username, path: username}, {key: ca.crt, path: ca.crt}]
        - {name: kafka-ca, secret: {secretName: my-cluster-cluster-ca-cert, optional: true}}
        - {name: kafka-user, secret: {secretName: shelfmark, optional: true}}
        - {name: tmp, emptyDir: {}}
---
# The monitor only reads, so it must not get the cloud role that you give to the Jobs' service account.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: shelfmark-check
