# The lines to add to your own Kafka resource, which must have tieredStorage. If the resource has volumes, volumeMounts or
# config.providers already, append to them. If the cluster has tiered data, test the result before you apply it:
#   ./run-job import my-cluster.yaml
spec:
  kafka:
    config:
      remote.log.metadata.manager.class.name: dev.shelfmark.CatalogueRemoteLogMetadataManager
      remote.log.metadata.manager.class.path: /mnt/shelfmark-plugins/jdbc/*
      rlmm.config.store: jdbc
      rlmm.config.jdbc.url: ${shelfmark:/mnt/shelfmark-broker:url}
      rlmm.config.jdbc.user: ${shelfmark:/mnt/shelfmark-broker:username}
      rlmm.config.jdbc.password.file: /mnt/shelfmark-broker/password
      # Room for consumers that wait for the database. Keep your own value if it is higher.
      remote.log.reader.max.pending.tasks: 2000
      # Controllers get these settings too, but may lack the directory. Unlike the provider for files, this one tolerates that.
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
              # A missing Secret must not stop a controller.
              optional: true
      kafkaContainer:
        volumeMounts:
          - name: shelfmark-plugins
            mountPath: /mnt/shelfmark-plugins
          - name: shelfmark-broker
            mountPath: /mnt/shelfmark-broker
