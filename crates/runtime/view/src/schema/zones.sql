-- Zone maps (ADR 78), maintained by `zone/`. These tables stay empty until the database has version 7.

-- A node of a tree over the rows of one source, definition and state. `summary` has the encoding of `zone/summary.rs`.
-- The parent precedes the definition in the key, so that a transaction writes few pages however many definitions it has.
CREATE TABLE zone (
    source INTEGER, level INTEGER, parent INTEGER, definition INTEGER, state INTEGER, id INTEGER, summary BLOB NOT NULL,
    PRIMARY KEY (source, level, parent, definition, state, id)
) WITHOUT ROWID;

-- Numbers for element ids, which summaries use in their place.
CREATE TABLE zone_element (number INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE);

-- A cache: the element instances of a running process instance, counted by element and state.
CREATE TABLE zone_tally (instance INTEGER PRIMARY KEY, counts BLOB NOT NULL);

-- Rows in zones below `first_zone` are not summarised yet. The backfill lowers it from `end_zone` to 0.
CREATE TABLE zone_progress (
    source INTEGER PRIMARY KEY, fingerprint INTEGER NOT NULL, first_zone INTEGER NOT NULL, end_zone INTEGER NOT NULL
);
