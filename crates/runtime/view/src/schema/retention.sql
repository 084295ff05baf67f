-- The last RETENTION UPDATED event, in protobuf. It has one row at most, and is the same on all replicas at a log position.
CREATE TABLE retention (id INTEGER PRIMARY KEY, record BLOB NOT NULL);

-- Instances without a caller that expire as if they had this definition and end: see retention/origin.rs.
CREATE TABLE retention_origin (key INTEGER PRIMARY KEY, root INTEGER NOT NULL, definition INTEGER, ended INTEGER);
CREATE INDEX retention_origin_ended ON retention_origin (ended) WHERE ended IS NOT NULL;
CREATE INDEX retention_origin_root ON retention_origin (root);
CREATE INDEX retention_origin_pending ON retention_origin (root) WHERE ended IS NULL;

-- How far the time of the log was behind `clock` when that was stored.
ALTER TABLE place ADD COLUMN clock_lag INTEGER NOT NULL DEFAULT 0;
