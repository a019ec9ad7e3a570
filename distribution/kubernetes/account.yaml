# The service account of the Jobs and of shell.yaml. It can only read Strimzi's resources, for the option --strimzi.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: shelfmark
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: shelfmark
rules:
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkas, kafkanodepools]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: shelfmark
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: shelfmark}
subjects:
  - {kind: ServiceAccount, name: shelfmark}
