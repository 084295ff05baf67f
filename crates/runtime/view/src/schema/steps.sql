-- The process definitions whose steps are recorded, each without interruption after the position `since`.
-- `by_model`: its model asks for it, whatever the server's setting is.
CREATE TABLE recorded_definition (definition INTEGER PRIMARY KEY, by_model INTEGER NOT NULL, since INTEGER NOT NULL);

-- The position that the steps are of. It falls behind `position` when the log is folded without recording.
ALTER TABLE place ADD COLUMN steps_position INTEGER;
-- The models of definitions up to this key have been searched for the property.
ALTER TABLE place ADD COLUMN steps_scanned INTEGER NOT NULL DEFAULT 0;

-- A row with a `time` is a command or a gap. The other rows take time, definition and cause from the one that is
-- `distance` positions before them. `ordinal` is 0 for a record of the log, and counts from 1 in a gap's snapshot.
-- `element` and `scope` are relative to `instance`, which saves 14 bytes. `value` is last because it may overflow the page.
CREATE TABLE instance_step (
  instance INTEGER, position INTEGER, ordinal INTEGER, distance INTEGER, kind INTEGER, element INTEGER, element_id TEXT,
  element_type INTEGER, scope INTEGER, name TEXT, time INTEGER, definition INTEGER, cause INTEGER, cause_key INTEGER,
  worker TEXT, actor TEXT, is_client INTEGER, value TEXT
);
CREATE UNIQUE INDEX instance_step_order ON instance_step (instance, position, ordinal);

-- A trigger, so that the retention of an earlier release deletes them too.
CREATE TRIGGER instance_swept AFTER DELETE ON doomed BEGIN
    DELETE FROM instance_step WHERE instance = old.instance;
END;
