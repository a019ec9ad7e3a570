# Runs the quick check every five minutes and the full check once a day, and offers their findings to Prometheus.
# monitoring.yaml tells the Prometheus Operator about it.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shelfmark-check
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: shelfmark-check}
  template:
    metadata:
      labels: {app.kubernetes.io/name: shelfmark-check}
    spec:
      terminationGracePeriodSeconds: 1
      serviceAccountName: shelfmark
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: quick
          image: registry.example.com/shelfmark:VERSION
          # A check that hangs must not hold up the next one.
          command:
            - bash
            - -c
            - |
              while true; do
                timeout -k 1m 20m shelfmark check --quick --metrics /metrics/shelfmark-quick.prom
                sleep 5m
              done
          env:
            - {name: SHELFMARK_CONFIG, value: /etc/shelfmark/shelfmark.properties}
          resources:
            requests: {cpu: 50m, memory: 256Mi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/shelfmark, readOnly: true}
            - {name: login, mountPath: /mnt/shelfmark-login, readOnly: true}
            - {name: shelfmark-broker, mountPath: /mnt/shelfmark-broker, readOnly: true}
            - {name: metrics, mountPath: /metrics}
            - {name: tmp, mountPath: /tmp}
        - name: full
          image: registry.example.com/shelfmark:VERSION
          # The exit code 1 means that the check has found something. After a failure, it is repeated early.
          command:
            - bash
            - -c
            - |
              while true; do
                sleep 1d &
                until timeout -k 1m 20h shelfmark check --metrics /metrics/shelfmark.prom || [ $? = 1 ]; do
                  sleep 10m
                done
                wait
              done
          env:
            - {name: SHELFMARK_CONFIG, value: /etc/shelfmark/shelfmark.properties}
          resources:
            requests: {cpu: 50m, memory: 256Mi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/shelfmark, readOnly: true}
            - {name: login, mountPath: /mnt/shelfmark-login, readOnly: true}
            - {name: shelfmark-broker, mountPath: /mnt/shelfmark-broker, readOnly: true}
            - {name: metrics, mountPath: /metrics}
            - {name: tmp, mountPath: /tmp}
        - name: exporter
          image: quay.io/prometheus/node-exporter:v1.9.1
          args:
            - --collector.disable-defaults
            - --collector.textfile
            - --collector.textfile.directory=/metrics
            - --web.disable-exporter-metrics
          ports:
            - {name: metrics, containerPort: 9100}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 64Mi}
          securityContext:
            # The image names its user, whereas runAsNonRoot needs a number. On OpenShift, remove this line.
            runAsUser: 65534
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: metrics, mountPath: /metrics, readOnly: true}
      volumes:
        - {name: config, secret: {secretName: shelfmark-command}}
        # The checks only read, so they do not get the owner's login. An auditor's login works too.
        - {name: login, secret: {secretName: shelfmark-broker}}
        - {name: shelfmark-broker, secret: {secretName: shelfmark-broker}}
        - {name: metrics, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
