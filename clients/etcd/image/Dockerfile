# etcd from its Go modules. faultline builds the same with the Go tool of this
# machine where there is one; this is for machines without, and for readers.
FROM golang:1.26-bookworm AS build
ARG MODULE=go.etcd.io/etcd/server/v3
ARG QUERY=v3.7.5
ARG GOVERSION=1.26.0
ENV CGO_ENABLED=0 GOTOOLCHAIN=auto GOFLAGS=-mod=mod
WORKDIR /src
# An empty module of our own: `go install` refuses modules with replace directives.
RUN printf "module etcdbuild\ngo ${GOVERSION}\n" > go.mod \
 && go get ${MODULE}@${QUERY} \
 && go build -trimpath -ldflags "-s -w" -o /root-fs/usr/local/bin/etcd ${MODULE}
FROM scratch
COPY --from=build /root-fs/ /
ENV PATH=/usr/local/bin
ENTRYPOINT ["/usr/local/bin/etcd"]
