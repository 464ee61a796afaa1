# The target `node` is a stream node, built from the tarball of `./dev package`. The targets `postgres` and `s3` are for
# the trial cluster in packaging/compose.yaml.
#
#     ./dev package
#     docker build -f packaging/Dockerfile --target node -t clouduler .
#     docker run --rm clouduler --version
#
# For arm64, run `./dev package arm64` and add --platform linux/arm64.

FROM debian:12 AS debian

FROM debian AS unpacked
# BuildKit sets this. The legacy builder does not.
ARG TARGETARCH
ADD build/dist/${TARGETARCH:-amd64}/clouduler-*.tar.gz /unpacked/
RUN mv /unpacked/clouduler-* /clouduler

FROM debian AS node
COPY --from=unpacked /clouduler/share/doc/clouduler /usr/local/share/doc/clouduler
# curl is for health checks.
RUN apt-get update \
    && xargs apt-get install -y --no-install-recommends curl </usr/local/share/doc/clouduler/system-packages.txt \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --system --create-home --home-dir /var/lib/clouduler clouduler
COPY --from=unpacked /clouduler/lib/clouduler /usr/local/lib/clouduler
COPY --from=unpacked /clouduler/bin /usr/local/bin
USER clouduler
WORKDIR /var/lib/clouduler
# By default a node listens only on loopback. To reach it from outside its container, set CLOUDULER_LISTEN,
# CLOUDULER_ADMIN_LISTEN and a certificate (CLOUDULER_TLS_CERT, CLOUDULER_TLS_KEY). Clients then need an access token:
# see docs/how-to/tls-and-tokens.md. Without a certificate, CLOUDULER_INSECURE_ALLOW_REMOTE=true accepts every client
# without authentication. Use that setting only on a network that no one else can reach.
ENTRYPOINT ["clouduler"]
CMD ["serve"]

FROM debian AS postgres
RUN apt-get update && apt-get install -y --no-install-recommends postgresql-15 && rm -rf /var/lib/apt/lists/*
ENV PGDATA=/var/lib/postgresql/clouduler
RUN install -d -o postgres -g postgres -m 700 /var/lib/postgresql/clouduler
COPY packaging/postgres-in-container.sh /usr/local/bin/
USER postgres
# SIGINT is PostgreSQL's fast shutdown, which closes open sessions instead of waiting for them.
STOPSIGNAL SIGINT
CMD ["postgres-in-container.sh"]

FROM debian AS s3
COPY build/tools/versitygw-* /usr/local/bin/versitygw
# versitygw serves each directory as a bucket.
RUN useradd --system s3 && install -d -o s3 -g s3 /srv/s3 /srv/s3/clouduler
USER s3
CMD ["versitygw", "--port", "0.0.0.0:7070", "--keep-alive", "--quiet", "posix", "/srv/s3"]
