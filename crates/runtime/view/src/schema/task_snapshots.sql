-- The variables that a user task ended with: a JSON array of ids in `task_value`, negative for a shadowed variable.
CREATE TABLE task_snapshot (task INTEGER PRIMARY KEY, value_ids TEXT NOT NULL);

-- Values in snapshots. Tasks that saw the same value of a variable share its row.
CREATE TABLE task_value (id INTEGER PRIMARY KEY, instance INTEGER, variable INTEGER, scope INTEGER, name TEXT, value TEXT);
CREATE INDEX task_value_variable ON task_value (instance, variable);

-- A trigger, so that the retention of an earlier release deletes them too.
CREATE TRIGGER task_deleted AFTER DELETE ON user_task BEGIN
    DELETE FROM task_snapshot WHERE task = old.key;
    DELETE FROM task_value WHERE instance = old.instance;
END;
