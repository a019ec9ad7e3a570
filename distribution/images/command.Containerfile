# The shelfmark command. Build it in the directory that holds the release's files:
#   podman build -f command.Containerfile -t registry.example.com/shelfmark:VERSION .
# No step runs a program, so one machine can build the image for every platform.
FROM scratch AS unpacked
ADD shelfmark-VERSION.tar.gz /

FROM docker.io/library/eclipse-temurin:21-jre
COPY --from=unpacked /shelfmark-VERSION /opt/shelfmark
COPY shelfmark-rds-iam-VERSION.jar /opt/shelfmark/lib/
LABEL org.opencontainers.image.title="Shelfmark" \
      org.opencontainers.image.description="The shelfmark command. Its licences are in /opt/shelfmark." \
      org.opencontainers.image.version="VERSION"
# Java would otherwise use only a quarter of the container's memory.
ENV PATH=/opt/shelfmark/bin:$PATH SHELFMARK_JAVA_OPTS=-XX:MaxRAMPercentage=70
# Any other user works too. The command writes only to /tmp.
USER 65534
WORKDIR /tmp
ENTRYPOINT ["shelfmark"]
