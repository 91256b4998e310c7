-- The schema of an application, and then changes that a reset must undo.
CREATE ROLE clerk LOGIN PASSWORD 'example';
ALTER ROLE clerk SET search_path = "My Shop", public;
CREATE AGGREGATE total(int) (sfunc = int4pl, stype = int);
SELECT lo_from_bytea(7, 'picture');
CREATE SCHEMA "My Shop";
SET search_path = "My Shop", public;
CREATE EXTENSION citext;
CREATE TYPE mood AS ENUM ('good', 'bad');
CREATE TYPE pair AS (a int, b text);
CREATE DOMAIN amount AS int DEFAULT 1 CHECK (VALUE >= 0);
CREATE TABLE stock (
    id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, name citext UNIQUE, m mood DEFAULT 'good', n amount,
    twice int GENERATED ALWAYS AS (n * 2) STORED,
    size varchar(3) COLLATE "C" CHECK (size IN ('S', 'L')), p pair, content jsonb, t float8
) WITH (fillfactor = 90);
CREATE TABLE events (month int PRIMARY KEY CHECK (month > 0), item int REFERENCES stock) PARTITION BY LIST (month);
CREATE TABLE events_1 PARTITION OF events FOR VALUES IN (1);
CREATE TABLE events_2 PARTITION OF events FOR VALUES IN (2);
CREATE INDEX ON events (item);
CREATE UNLOGGED TABLE "it's" (id serial, note text);
CREATE TABLE bare ();
CREATE TABLE line (n int);
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$
    BEGIN INSERT INTO "My Shop"."it's" (note) VALUES (TG_TABLE_NAME); RETURN NEW; END $$;
CREATE TRIGGER note AFTER INSERT ON events FOR EACH ROW EXECUTE PROCEDURE note();
CREATE TRIGGER note AFTER INSERT ON stock FOR EACH ROW EXECUTE PROCEDURE note();
ALTER TABLE stock ENABLE ALWAYS TRIGGER note;
INSERT INTO stock (name, p, content, t) VALUES ('a"\,', (1, ''), '{"a": null}', 0.1::float8 + 0.2);
CREATE MATERIALIZED VIEW stale AS SELECT count(*) AS n FROM stock;
CREATE UNIQUE INDEX ON stale (n);
CREATE MATERIALIZED VIEW unfilled AS SELECT 1 AS n WITH NO DATA;
CREATE VIEW names AS SELECT name FROM stock GROUP BY id;
INSERT INTO stock (name) VALUES (NULL);
INSERT INTO events VALUES (1, 1), (2, 2);
INSERT INTO bare DEFAULT VALUES;
INSERT INTO line VALUES (3), (NULL), (1);
ALTER TABLE stock ALTER id RESTART WITH 100;
ALTER TABLE stock ADD CHECK (name IS NOT NULL) NOT VALID;
ALTER TABLE stock ENABLE ROW LEVEL SECURITY, REPLICA IDENTITY FULL;
CREATE POLICY own ON stock FOR SELECT TO clerk USING (n > 0);
ALTER TABLE "it's" OWNER TO clerk;
GRANT SELECT, UPDATE (n) ON stock TO clerk;
REVOKE ALL ON FUNCTION note() FROM PUBLIC;
COMMENT ON COLUMN stock.n IS 'pieces';
ALTER DEFAULT PRIVILEGES IN SCHEMA "My Shop" GRANT SELECT ON TABLES TO clerk;

-- change: rows
INSERT INTO stock (name) VALUES ('new');
DELETE FROM events;
DELETE FROM bare;
UPDATE line SET n = 0;
SELECT lo_put(7, 0, 'other');
REFRESH MATERIALIZED VIEW CONCURRENTLY stale;

-- change: new objects
CREATE TABLE events_3 PARTITION OF events FOR VALUES IN (3);
INSERT INTO events VALUES (3, 1);
CREATE ROLE tenant IN ROLE clerk;
CREATE SCHEMA AUTHORIZATION tenant CREATE TABLE entries (id serial PRIMARY KEY);
CREATE INDEX ON events (item, month);
CREATE TYPE span AS RANGE (subtype = float8);
CREATE TEMP TABLE scratch (id serial PRIMARY KEY, note text);
SELECT lo_from_bytea(0, 'new');
REFRESH MATERIALIZED VIEW stale;
REFRESH MATERIALIZED VIEW unfilled;

-- change: a new database
CREATE DATABASE tenant;

-- change: a new value of a type
ALTER TYPE mood ADD VALUE 'fine';

-- change: altered objects
ALTER TABLE events ADD extra int DEFAULT 5;
ALTER TABLE line DROP n, ADD n int;
ALTER TABLE "it's" RENAME TO notes;
CREATE OR REPLACE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
GRANT DELETE ON stock TO clerk;
ALTER ROLE clerk NOLOGIN PASSWORD 'other';
ALTER ROLE clerk SET search_path = public;
ALTER DATABASE postgres SET work_mem = '5MB';

-- change: dropped partitions
DROP TABLE events_1;
ALTER TABLE events DETACH PARTITION events_2;
TRUNCATE line;

-- change: everything dropped
DROP SCHEMA "My Shop" CASCADE;
DROP ROLE clerk;
SELECT lo_unlink(7);
