# Cassandra from its Maven artifacts. BASE has Java and, in /opt/lib, the jars. Each container gets
# its command and configuration from faultline, so that the official images work in the same way.
ARG BASE
FROM $BASE
COPY . /conf
RUN sh /conf/archive && rm -rf /conf /tmp/*
