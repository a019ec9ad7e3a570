# A pod for all other commands, for example: kubectl exec shelfmark -- shelfmark state --brokers
apiVersion: v1
kind: Pod
metadata:
  name: shelfmark
spec:
  terminationGracePeriodSeconds: 1
  restartPolicy: Always
  serviceAccountName: shelfmark
  automountServiceAccountToken: false
  securityContext:
    runAsNonRoot: true
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: shelfmark
      image: registry.example.com/shelfmark:VERSION
      command: [sleep, infinity]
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
        - {name: tmp, mountPath: /tmp}
  volumes:
    - {name: config, secret: {secretName: shelfmark-command}}
    - {name: login, secret: {secretName: shelfmark-owner}}
    # Strimzi's own Secrets, for a listener with TLS or a login. Never mount my-cluster-cluster-ca, which has the CA's key.
    - {name: kafka-ca, secret: {secretName: my-cluster-cluster-ca-cert, optional: true}}
    - {name: kafka-user, secret: {secretName: shelfmark, optional: true}}
    - {name: shelfmark-broker, secret: {secretName: shelfmark-broker}}
    - {name: tmp, emptyDir: {}}
