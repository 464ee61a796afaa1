# Each stage becomes the image test/STAGE. The servers have the volumes and paths of their official images.
FROM test/base AS app
COPY app.php /srv/
STOPSIGNAL SIGINT
CMD ["sh", "-c", "exec php -q -S 0.0.0.0:${PORT:-80} /srv/app.php"]

FROM app AS fpm
COPY php-fpm.conf /etc/
STOPSIGNAL SIGQUIT
CMD ["php-fpm8.2", "--nodaemonize", "--fpm-config", "/etc/php-fpm.conf"]

FROM test/base AS nginx
STOPSIGNAL SIGQUIT
CMD ["nginx", "-g", "daemon off;"]

FROM test/base AS postgres
COPY start-postgres.sh /
ENV PGDATA=/var/lib/postgresql/data PATH=/usr/lib/postgresql/15/bin:/usr/bin
VOLUME /var/lib/postgresql/data
STOPSIGNAL SIGINT
CMD ["sh", "/start-postgres.sh"]

FROM test/base AS redis
VOLUME /data
WORKDIR /data
ENTRYPOINT ["sh", "-c", "chown redis . && exec setpriv --reuid=redis --regid=redis --clear-groups \"$@\" --protected-mode no", "sh"]
CMD ["redis-server"]

FROM test/base AS rabbitmq
COPY rabbitmq.conf /etc/rabbitmq/
# Erlang's busy waiting would take CPU time from the test's other hosts.
ENV HOME=/var/lib/rabbitmq RABBITMQ_LOGS=- RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="+sbwt none +sbwtdcpu none +sbwtdio none"
VOLUME /var/lib/rabbitmq
CMD ["sh", "-c", "chown rabbitmq ~ && exec setpriv --reuid=rabbitmq --regid=rabbitmq --clear-groups /usr/lib/rabbitmq/bin/rabbitmq-server"]
