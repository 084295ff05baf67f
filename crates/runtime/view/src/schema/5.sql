-- Analytics (ADR 78): rollups of the rows of `process_instance`, `element_instance` and `incident`.

-- One time bucket of one element; an empty element id stands for the process. `width` and `start` are milliseconds. The time
-- leads the key, so that a batch writes to the same few pages whatever definitions it has. `durations` is a histogram.
CREATE TABLE rollup (
    width INTEGER, start INTEGER, definition INTEGER, element_id TEXT,
    started INTEGER NOT NULL, completed INTEGER NOT NULL, canceled INTEGER NOT NULL, incidents INTEGER NOT NULL,
    durations BLOB NOT NULL,
    PRIMARY KEY (width, start, definition, element_id)
) WITHOUT ROWID;

-- Rows with lower keys are not in `rollup` yet. The backfill lowers it to 0.
ALTER TABLE place ADD COLUMN rolled_up_from INTEGER NOT NULL DEFAULT 0;
UPDATE place SET rolled_up_from = 1 + max(
    coalesce((SELECT max(key) FROM process_instance), -1),
    coalesce((SELECT max(key) FROM element_instance), -1),
    coalesce((SELECT max(key) FROM incident), -1));

-- Rows that the current transaction has deleted. They are subtracted from `rollup` together before it commits.
-- `kind` is an element type, or -1 for an incident.
CREATE TABLE rollup_deleted (
    kind INTEGER, definition INTEGER, element_id TEXT, state INTEGER, started INTEGER, ended INTEGER
);
CREATE TRIGGER rollup_instance_deleted AFTER DELETE ON process_instance
WHEN old.key >= (SELECT rolled_up_from FROM place) BEGIN
    INSERT INTO rollup_deleted VALUES (1, old.definition, NULL, old.state, old.started, old.ended);
END;
CREATE TRIGGER rollup_element_deleted AFTER DELETE ON element_instance
WHEN old.key >= (SELECT rolled_up_from FROM place) BEGIN
    INSERT INTO rollup_deleted VALUES (old.kind, old.definition, old.element_id, old.state, old.started, old.ended);
END;
CREATE TRIGGER rollup_incident_deleted AFTER DELETE ON incident
WHEN old.key >= (SELECT rolled_up_from FROM place) BEGIN
    INSERT INTO rollup_deleted VALUES (-1, old.definition, old.element_id, NULL, old.created, NULL);
END;
