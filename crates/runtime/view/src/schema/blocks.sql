-- Packed rows (ADR 78). These tables stay empty until the database has version 6.

-- Rows in key order, in the encoding of `packed/block.rs`. `id` is the highest key that the block was written with.
CREATE TABLE variable_block (id INTEGER PRIMARY KEY, data BLOB NOT NULL);
CREATE TABLE element_block (id INTEGER PRIMARY KEY, data BLOB NOT NULL);
CREATE TABLE job_block (id INTEGER PRIMARY KEY, data BLOB NOT NULL);

-- The blocks that have an element id. `kind` is 0 for elements, and 1 for jobs.
CREATE TABLE block_by_element (
    kind INTEGER, element_id TEXT, block INTEGER, PRIMARY KEY (kind, element_id, block)
) WITHOUT ROWID;

-- The keys of an instance's packed elements and jobs, the first of which is `instance + distance`. A listed row may be gone.
CREATE TABLE packed_by_instance (
    instance INTEGER, distance INTEGER, keys BLOB NOT NULL, PRIMARY KEY (instance, distance)
) WITHOUT ROWID;
