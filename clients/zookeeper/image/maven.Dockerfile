# ZooKeeper from its Maven artifacts. BASE has Java and, in /opt/lib, the jars.
ARG BASE
FROM $BASE
COPY start /usr/local/bin/faultline-zookeeper
COPY logback.xml /conf/
COPY archive /opt/
RUN sh /opt/archive
ENTRYPOINT ["/bin/sh", "/usr/local/bin/faultline-zookeeper"]
