# postgres from Debian 12's packages, without their install scripts. faultline does the
# same with apt and dpkg-deb where this machine is a Debian 12; this is for other
# machines, and for readers.
FROM debian:bookworm-slim AS build
COPY packages /packages
RUN apt-get update && mkdir /debs && cd /debs && apt-get download $(cat /packages) \
 && for f in *.deb; do dpkg-deb -x "$f" /root-fs; done \
 && cd /root-fs && rm -rf usr/share/doc usr/share/man usr/share/locale usr/share/maven-repo \
 && mkdir -p tmp data && chmod 1777 tmp && ln -sf busybox bin/sh \
 && ln -s /usr/share/zoneinfo/Etc/UTC etc/localtime
# The server refuses to run as root.
COPY passwd /root-fs/etc/passwd
FROM scratch
COPY --from=build /root-fs/ /
ENV PATH=/usr/lib/postgresql/15/bin:/usr/bin:/bin
ENTRYPOINT ["postgres"]
