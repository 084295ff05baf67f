-- From this version on pages may have checksums, which earlier releases would break by writing.

-- Positions of the log that this database never saw: those behind `after`, up to `last`.
CREATE TABLE gap (after INTEGER PRIMARY KEY, last INTEGER NOT NULL);

-- While `position` is in the middle of the entry `next_entry`: the position before that entry.
ALTER TABLE place ADD COLUMN entry_after INTEGER;

-- Instances that ended up to this time were deleted before their retention, to free space.
ALTER TABLE place ADD COLUMN evicted INTEGER;

-- The time that retention trusts, and for how many milliseconds of uptime the wall clock has disagreed with it.
ALTER TABLE place ADD COLUMN clock INTEGER;
ALTER TABLE place ADD COLUMN clock_disputed INTEGER NOT NULL DEFAULT 0;

-- Earlier releases did not record gaps. Up to this minute `usage` is yet to be compared with the other replicas.
ALTER TABLE place ADD COLUMN unaudited INTEGER;
UPDATE place SET unaudited = coalesce(time / 60000, 1 << 40) WHERE position > 0 OR is_seeding;
