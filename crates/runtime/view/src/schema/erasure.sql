-- Erasure (ADR 75). These tables stay empty until the database has version 6.

-- `is_scrubbed`: unused bytes of this file have no deleted rows, as they do after an earlier release, a purge or a full disk.
-- `sweeps` counts the statements that have removed instances, and `erased` is its value when the last erasure began.
-- `unscanned_from`: variables from this key on may be missing from `document_reference`.
-- `erases_documents`: whether `deleted_instance` is filled.
CREATE TABLE erasure (
    id INTEGER PRIMARY KEY CHECK (id = 1), is_scrubbed INTEGER NOT NULL, sweeps INTEGER NOT NULL, erased INTEGER NOT NULL,
    unscanned_from INTEGER, erases_documents INTEGER NOT NULL
);

-- The documents that the variables of an instance refer to, or once did. `hash` is empty if the reference has none.
CREATE TABLE document_reference (
    instance INTEGER, id TEXT, hash TEXT, tenant TEXT NOT NULL, PRIMARY KEY (instance, id, hash)
) WITHOUT ROWID;
CREATE INDEX document_reference_id ON document_reference (id);

-- Instances that are gone, until their documents are. `sweep` is the value of `erasure.sweeps` from which on a row counts.
-- `tenant` is NULL if the instance was lost to a gap or to damage. That is no deletion, so its documents stay.
CREATE TABLE deleted_instance (key INTEGER PRIMARY KEY, sweep INTEGER NOT NULL, tenant TEXT);
