# Creates the schema, registers a new cluster and writes its cutover marker. For a cluster that has tiered data, use
# import.yaml instead.
#   ./run-job init
apiVersion: batch/v1
kind: Job
metadata:
  # Each run is a new Job. Without a fixed name, 'kubectl apply' and GitOps tools cannot start it by accident.
  generateName: shelfmark-init-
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
          args: [init, --strimzi]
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
            - {name: shelfmark-broker, mountPath: /mnt/shelfmark-broker, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: config, secret: {secretName: shelfmark-command}}
        - {name: login, secret: {secretName: shelfmark-owner}}
        - {name: shelfmark-broker, secret: {secretName: shelfmark-broker}}
        - {name: tmp, emptyDir: {}}
