# Checks the catalogue every night. The Job fails if the check finds something, and its log names the remedy.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: shelfmark-check
spec:
  schedule: "17 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0
      # A check that hangs must not hold up the next one.
      activeDeadlineSeconds: 72000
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
              args: [check]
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
