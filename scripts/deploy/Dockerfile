# Build from the top of the repository; see docs/cluster/deploy.md:
#
#   docker build -f scripts/deploy/Dockerfile -t maelraft:local .

# The tag 1 is the latest stable Go.
FROM golang:1 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY main.go ./
COPY internal internal
COPY kv kv
COPY maelstrom maelstrom
COPY raft raft
ARG VERSION
RUN mkdir -p /out/data && CGO_ENABLED=0 go build -trimpath \
    -ldflags "-X maelraft/internal/base/version.stamp=${VERSION}" -o /out/maelraft .

FROM scratch
COPY --from=build /out/maelraft /usr/local/bin/maelraft
COPY --from=build --chown=65532:65532 /out/data /var/lib/maelraft
ENV PATH=/usr/local/bin
USER 65532:65532
VOLUME /var/lib/maelraft
EXPOSE 4000 9400
ENTRYPOINT ["maelraft"]
# A cluster of one node, with the certificates that are mounted at /etc/maelraft/certs.
CMD ["serve", "--id", "n1", "--peers", "n1=127.0.0.1:4000", "--listen", "0.0.0.0:4000", \
    "--tls", "/etc/maelraft/certs", "--data-dir", "/var/lib/maelraft", \
    "--metrics-addr", "0.0.0.0:9400", "--exit-on-failure"]
