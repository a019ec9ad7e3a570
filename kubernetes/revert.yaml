# Takes the plugin out of the Kafka resource. After init or a cutover, the Job of rollback.yaml must succeed first:
#   ./run-job rollback && kubectl patch kafka my-cluster --type merge --patch-file revert.yaml
# The volumes and the config provider stay, because your storage plugin may have entries in the same lists.
spec:
  kafka:
    config:
      remote.log.metadata.manager.class.name: null
      remote.log.metadata.manager.class.path: null
      rlmm.config.store: null
      rlmm.config.jdbc.url: null
      rlmm.config.jdbc.user: null
      rlmm.config.jdbc.password.file: null
