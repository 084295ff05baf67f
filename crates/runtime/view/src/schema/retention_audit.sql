-- Audit log entries, evaluations without a process and batch operations that are stamped before the retention time.
-- Their period counts from `time`: see retention/origin.rs.
CREATE TABLE retention_postponed (key INTEGER PRIMARY KEY, time INTEGER NOT NULL);
CREATE INDEX retention_postponed_time ON retention_postponed (time);

-- One row while the instances that ended up to this time await their comparison: see recovery/expiry_audit.rs.
CREATE TABLE retention_audit (until INTEGER NOT NULL);
