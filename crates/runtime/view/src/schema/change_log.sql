-- Delta transfers (ADR 78). These tables stay empty until the database has version 6.

-- The keys that changed at the positions after `after`, up to `last`: one entry for each transaction, in the encoding of
-- `delta/change_log.rs`. Keys above `low` and up to `high` are new, and `minute` is that of the first entry. Rows that came
-- from another replica may overlap others. An earlier release writes none, which leaves a hole.
CREATE TABLE change_log (
    last INTEGER PRIMARY KEY, after INTEGER NOT NULL, low INTEGER NOT NULL, high INTEGER NOT NULL, minute INTEGER NOT NULL,
    entries BLOB NOT NULL
);

-- The progress of an interrupted catch-up and of an interrupted merge; see `delta/progress.rs`.
CREATE TABLE transfer (
    is_merge INTEGER PRIMARY KEY, fingerprint INTEGER NOT NULL, after INTEGER NOT NULL, section INTEGER NOT NULL,
    key INTEGER NOT NULL, position INTEGER NOT NULL, newest INTEGER NOT NULL
);
