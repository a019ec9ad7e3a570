# Creates the Secrets and the service account. Brokers that run the plugin pick up a new password at once.
#   kubectl apply -k .
# The database's address and logins are written down only here. The brokers and the Jobs read them from the Secrets.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - account.yaml
generatorOptions:
  disableNameSuffixHash: true
secretGenerator:
  - name: shelfmark-broker
    literals:
      - url=jdbc:postgresql://db.example.com:5432/app?sslmode=verify-full&sslrootcert=/mnt/shelfmark-broker/ca.crt
      - username=shelfmark_broker
    files:
      - password=broker.password
      - ca.crt
  - name: shelfmark-owner
    literals:
      - username=app
    files:
      - password=owner.password
  # The monitor only reads. If you have an auditor's login, such as shelfmark_auditor, enter it here instead of the brokers' login.
  - name: shelfmark-auditor
    literals:
      - username=shelfmark_broker
    files:
      - password=broker.password
  - name: shelfmark-command
    files:
      - shelfmark.properties
