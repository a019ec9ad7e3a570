# The Job of every step. run-job fills in the step's name and arguments.
apiVersion: batch/v1
kind: Job
metadata:
  # Each run is a new Job. Without a fixed name, 'kubectl apply' and GitOps tools cannot start it by accident.
  generateName: shelfmark-STEP-
  labels: {app.kubernetes.io/name: shelfmark}
spec:
  # The command continues where it was interrupted, so the Job retries after an outage and after an eviction.
  # A refusal (1) and a wrong configuration (2) need a person.
  backoffLimit: 3
  podFailurePolicy:
    rules:
      - {action: Ignore, onPodConditions: [{type: DisruptionTarget}]}
      - {action: FailJob, onExitCodes: {operator: In, values: [1, 2]}}
  template:
    spec:
      restartPolicy: Never
      serviceAccountName: shelfmark
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: shelfmark
          image: registry.example.com/shelfmark:VERSION
          args: [ARGUMENTS]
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
            - {name: login, mountPath: /mnt/shelfmark-login, readOnly: true}
            - {name: kafka-ca, mountPath: /mnt/kafka-ca, readOnly: true}
            - {name: kafka-user, mountPath: /mnt/kafka-user, readOnly: true}
            - {name: shelfmark-broker, mountPath: /mnt/shelfmark-broker, readOnly: true}
            - {name: shelfmark-plugins, mountPath: /mnt/shelfmark-plugins}
            - {name: import, mountPath: /mnt/import, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: config, secret: {secretName: shelfmark-command}}
        - {name: login, secret: {secretName: shelfmark-owner}}
        # Strimzi's own Secrets, for a listener with TLS or a login. Never mount my-cluster-cluster-ca, which has the CA's key.
        - {name: kafka-ca, secret: {secretName: my-cluster-cluster-ca-cert, optional: true}}
        - {name: kafka-user, secret: {secretName: shelfmark, optional: true}}
        # The import tests these two volumes, and refuses a Kafka resource in which they differ.
        - {name: shelfmark-broker, secret: {secretName: shelfmark-broker}}
        - name: shelfmark-plugins
          image:
            reference: registry.example.com/shelfmark-plugins:VERSION
        - {name: import, secret: {secretName: shelfmark-import, optional: true}}
        - {name: tmp, emptyDir: {}}
