ARG BASE
FROM $BASE
COPY 1.sql 2.sh /docker-entrypoint-initdb.d/
ARG TABLE
ENV POSTGRES_USER=shop TABLE=$TABLE
CMD ["-c", "shared_preload_libraries=pg_stat_statements", "-c", "pg_stat_statements.max=777", "-c", "port=1"]
