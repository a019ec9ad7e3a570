# The plugins as plain files, to be mounted as an image volume. Build it in the directory that holds the release's files:
#   podman build -f plugins.Containerfile -t registry.example.com/shelfmark-plugins:VERSION .
FROM scratch AS unpacked
ADD shelfmark-jdbc-VERSION.tar.gz shelfmark-dynamodb-VERSION.tar.gz /

FROM scratch
COPY --from=unpacked /shelfmark-jdbc-VERSION /jdbc
COPY --from=unpacked /shelfmark-dynamodb-VERSION /dynamodb
COPY shelfmark-rds-iam-VERSION.jar /rds-iam/
LABEL org.opencontainers.image.title="Shelfmark's plugins" \
      org.opencontainers.image.description="The plugins for Kafka's brokers. Each directory has its licences." \
      org.opencontainers.image.version="VERSION"
