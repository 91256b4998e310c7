psql --username "$POSTGRES_USER" --dbname "$POSTGRES_DB" -c "INSERT INTO $TABLE VALUES ('Tea', 0)"
