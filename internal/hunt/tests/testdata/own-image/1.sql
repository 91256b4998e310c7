-- The workloads have a table with this name too.
CREATE EXTENSION citext;
CREATE TABLE items (name citext, n int);
