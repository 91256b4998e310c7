# NATS from its Go module. faultline builds the same with the Go tool of this
# machine where there is one; this is for machines without, and for readers.
FROM golang:1.26-bookworm AS build
ARG MODULE=github.com/nats-io/nats-server/v2
ARG QUERY=v2.15.3
ENV CGO_ENABLED=0 GOTOOLCHAIN=auto
RUN GOBIN=/root-fs go install -trimpath -ldflags "-s -w" ${MODULE}@${QUERY}
FROM scratch
COPY --from=build /root-fs/ /
ENTRYPOINT ["/nats-server"]
