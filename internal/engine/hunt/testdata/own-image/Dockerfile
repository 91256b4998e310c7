ARG BASE
FROM $BASE
COPY 1.sql 2.sh /docker-entrypoint-initdb.d/
ENV POSTGRES_USER=shop
CMD ["-c", "shared_preload_libraries=pg_stat_statements", "-c", "pg_stat_statements.max=777", "-c", "port=1"]
