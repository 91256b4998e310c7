# Kafka from its Maven artifacts. BASE has Java and, in /opt/lib, the jars.
ARG BASE
FROM $BASE
COPY archive log4j2.properties /opt/
RUN sh /opt/archive && busybox mkdir -p /var/lib/kafka/data
