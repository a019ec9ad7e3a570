# What Shelfmark adds to a Kafka resource of Strimzi that has tieredStorage. If the cluster has tiered data, apply it only
# after the Job of import.yaml has succeeded, because that Job tests this file:
#   kubectl patch kafka my-cluster --type merge --patch-file kafka.yaml
# A patch replaces whole lists. If your resource has volumes, volumeMounts or config.providers, add them to this file.
spec:
  kafka:
    config:
      remote.log.metadata.manager.class.name: dev.shelfmark.CatalogueRemoteLogMetadataManager
      remote.log.metadata.manager.class.path: /mnt/shelfmark-plugins/jdbc/*
      rlmm.config.store: jdbc
      rlmm.config.jdbc.url: ${shelfmark:/mnt/shelfmark-broker:url}
      rlmm.config.jdbc.user: ${shelfmark:/mnt/shelfmark-broker:username}
      rlmm.config.jdbc.password.file: /mnt/shelfmark-broker/password
      # Controllers get these settings too, but not the directory. Unlike the provider for files, this one tolerates that.
      config.providers: shelfmark
      config.providers.shelfmark.class: org.apache.kafka.common.config.provider.DirectoryConfigProvider
    template:
      pod:
        volumes:
          - name: shelfmark-plugins
            image:
              reference: registry.example.com/shelfmark-plugins:VERSION
          - name: shelfmark-broker
            secret:
              secretName: shelfmark-broker
              # The volume outlasts revert.yaml, and must not stop a broker once you have deleted the Secret.
              optional: true
      kafkaContainer:
        volumeMounts:
          - name: shelfmark-plugins
            mountPath: /mnt/shelfmark-plugins
          - name: shelfmark-broker
            mountPath: /mnt/shelfmark-broker
