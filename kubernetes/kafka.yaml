# What Shelfmark adds to a Kafka resource of Strimzi that has tieredStorage. Copy these lines into your resource, or run:
#   kubectl patch kafka my-cluster --type merge --patch-file kafka.yaml
# A patch replaces whole lists. If your resource has volumes and volumeMounts of its own, first add them to this file.
spec:
  kafka:
    config:
      remote.log.metadata.manager.class.name: dev.shelfmark.CatalogueRemoteLogMetadataManager
      remote.log.metadata.manager.class.path: /mnt/shelfmark-plugins/jdbc/*
      rlmm.config.store: jdbc
      rlmm.config.jdbc.url: jdbc:postgresql://db.example.com:5432/app?sslmode=verify-full&sslrootcert=/mnt/shelfmark-broker/ca.crt
      rlmm.config.jdbc.user: app
      rlmm.config.jdbc.password.file: /mnt/shelfmark-broker/password
    template:
      pod:
        volumes:
          - name: shelfmark-plugins
            image:
              reference: registry.example.com/shelfmark-plugins:VERSION
          - name: shelfmark-broker
            secret:
              secretName: shelfmark-broker
      kafkaContainer:
        volumeMounts:
          - name: shelfmark-plugins
            mountPath: /mnt/shelfmark-plugins
          - name: shelfmark-broker
            mountPath: /mnt/shelfmark-broker
