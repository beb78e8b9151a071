# The context is a directory with a static Linux binary:
#
#   make build && docker build -f Containerfile -t tenure bin
FROM debian:bookworm-slim

RUN apt-get update \
    && apt-get install -y --no-install-recommends ca-certificates tini tzdata \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --uid 10001 --user-group --home-dir /var/lib/tenure --shell /usr/sbin/nologin tenure \
    && install -d -o tenure -g tenure -m 700 /var/lib/tenure
COPY tenure /usr/bin/tenure

USER 10001
VOLUME /var/lib/tenure
WORKDIR /var/lib/tenure
EXPOSE 8420 8421 8422
# tini reaps orphans, and passes signals to the node alone.
ENTRYPOINT ["tini", "--", "tenure"]
CMD ["run", "--config", "node.yaml", "--company", "company.yaml"]
