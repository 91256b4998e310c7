psql --username "$POSTGRES_USER" --dbname "$POSTGRES_DB" -c "INSERT INTO items VALUES ('Tea', 0)"
