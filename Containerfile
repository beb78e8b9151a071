# In a checkout, with docker or podman; docs/howto/containers.md says how to run the image:
#
#   docker build -f Containerfile -t tenure .

# `make dist` builds with this Go too: tools/toolchain reads its version from the next line.
FROM docker.io/library/golang:1.27.5-bookworm AS build
ENV CGO_ENABLED=0 GOTOOLCHAIN=local
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG VERSION=unversioned
RUN go build -buildvcs=false -trimpath -ldflags "-s -w -X main.version=$VERSION" -o /tenure ./cmd/tenure

FROM docker.io/library/debian:bookworm-slim
RUN apt-get update \
    && apt-get install -y --no-install-recommends bubblewrap ca-certificates git tini tzdata \
    && rm -rf /var/lib/apt/lists/* \
    && groupadd --gid 10001 tenure \
    && useradd --uid 10001 --gid tenure --home-dir /var/lib/tenure --shell /usr/sbin/nologin tenure \
    && install -d -o tenure -g tenure -m 700 /var/lib/tenure
COPY --from=build /tenure /usr/bin/tenure

USER 10001
VOLUME /var/lib/tenure
WORKDIR /var/lib/tenure
EXPOSE 8420 8421 8422 8430
HEALTHCHECK --interval=10s --timeout=6s --start-period=2m CMD ["tenure", "ready", "--timeout", "5s"]
# tini reaps orphans, and passes signals to the node alone.
ENTRYPOINT ["tini", "--", "tenure"]
CMD ["run", "--config", "node.yaml", "--company", "company.yaml"]
