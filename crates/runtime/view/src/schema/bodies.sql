-- The multi-instance bodies among the element instances of `state_count`.
CREATE TABLE body_count (
    definition INTEGER, element_id TEXT, state INTEGER, count INTEGER, PRIMARY KEY (definition, element_id, state)
) WITHOUT ROWID;

-- Bodies with lower keys are not in `body_count` yet. The backfill lowers it to 0.
ALTER TABLE place ADD COLUMN bodies_from INTEGER NOT NULL DEFAULT 0;
-- The position that `body_count` is of. It falls behind `position` when an earlier release writes.
ALTER TABLE place ADD COLUMN bodies_position INTEGER;

CREATE TRIGGER body_deleted AFTER DELETE ON element_instance
WHEN old.kind = 19 AND old.key >= (SELECT bodies_from FROM place) BEGIN
    UPDATE body_count SET count = count - 1
    WHERE definition = old.definition AND element_id = old.element_id AND state = old.state;
END;
