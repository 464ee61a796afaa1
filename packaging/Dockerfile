# The image `node` has the tarball of `./dev package`. `postgres` and `s3` are for packaging/compose.yaml.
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
RUN apt-get update \
    && xargs apt-get install -y --no-install-recommends </usr/local/share/doc/clouduler/system-packages.txt \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --system --create-home --home-dir /var/lib/clouduler clouduler
COPY --from=unpacked /clouduler/lib/clouduler /usr/local/lib/clouduler
COPY --from=unpacked /clouduler/bin /usr/local/bin
USER clouduler
WORKDIR /var/lib/clouduler
# A node listens on loopback alone unless it is told otherwise. To be reached from outside of its container it needs CLOUDULER_LISTEN,
# CLOUDULER_ADMIN_LISTEN, and a certificate (CLOUDULER_TLS_CERT, CLOUDULER_TLS_KEY): then it asks for tokens (docs/operations.md). Without
# one CLOUDULER_INSECURE_ALLOW_REMOTE=true lets everybody in: do that only where nobody but you can connect.
ENTRYPOINT ["clouduler"]
CMD ["serve"]

FROM debian AS postgres
RUN apt-get update && apt-get install -y --no-install-recommends postgresql-15 && rm -rf /var/lib/apt/lists/*
ENV PGDATA=/var/lib/postgresql/clouduler
RUN install -d -o postgres -g postgres -m 700 /var/lib/postgresql/clouduler
COPY packaging/postgres-in-container.sh /usr/local/bin/
USER postgres
# As an operator stops it: sessions end, nothing is waited for.
STOPSIGNAL SIGINT
CMD ["postgres-in-container.sh"]

FROM debian AS s3
COPY build/tools/versitygw-* /usr/local/bin/versitygw
# A folder is a bucket.
RUN useradd --system s3 && install -d -o s3 -g s3 /srv/s3 /srv/s3/clouduler
USER s3
CMD ["versitygw", "--port", "0.0.0.0:7070", "--keep-alive", "--quiet", "posix", "/srv/s3"]
