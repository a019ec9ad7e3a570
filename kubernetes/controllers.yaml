# Keeps the brokers' Secret out of the containers of a node pool that has only controllers:
#   kubectl patch kafkanodepool controller --type merge --patch-file controllers.yaml
# A pool's kafkaContainer replaces that of the Kafka resource. If the controllers need something from there, such as a
# securityContext, copy it to here.
spec:
  template:
    kafkaContainer: {}
