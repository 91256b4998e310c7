# Java 17 from Debian 12's packages, and the dependencies of a Maven project in /opt/lib. faultline
# does the same with apt and mvn where this machine is a Debian 12 with Maven; this is for other
# machines, and for readers.
FROM debian:bookworm-slim AS build
COPY packages /packages
RUN apt-get update && apt-get install -y --no-install-recommends maven \
 && mkdir /debs && cd /debs && apt-get download $(cat /packages) \
 && for f in *.deb; do dpkg-deb -x "$f" /root-fs; done \
 && cd /root-fs && rm -rf usr/share/doc usr/share/man usr/share/locale \
 && mkdir -p tmp data && chmod 1777 tmp && ln -sf busybox bin/sh
ARG POM
ARG MVN
RUN echo "$POM" > pom.xml && mvn $MVN -DoutputDirectory=/root-fs/opt/lib
FROM scratch
COPY --from=build /root-fs/ /
ENV PATH=/usr/local/bin:/usr/lib/jvm/java-17-openjdk-amd64/bin:/usr/lib/jvm/java-17-openjdk-arm64/bin:/usr/bin:/bin
