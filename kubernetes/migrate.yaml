# Imports Kafka's metadata topic, says in its log when to apply kafka.yaml, and cuts over once the brokers have been rolled.
apiVersion: batch/v1
kind: Job
metadata:
  name: shelfmark-migrate
spec:
  # The command continues where it was interrupted, so the Job retries after an outage and after an eviction.
  # A refusal (1) and a wrong configuration (2) need a person.
  podFailurePolicy:
    rules:
      - {action: Ignore, onPodConditions: [{type: DisruptionTarget}]}
      - {action: FailJob, onExitCodes: {operator: In, values: [1, 2]}}
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: shelfmark
          image: registry.example.com/shelfmark:VERSION
          args: [migrate, --yes]
          env:
            - {name: SHELFMARK_CONFIG, value: /etc/shelfmark/shelfmark.properties}
          resources:
            requests: {cpu: 250m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/shelfmark, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: config, secret: {secretName: shelfmark-command}}
        - {name: tmp, emptyDir: {}}
